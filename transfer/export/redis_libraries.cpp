#include "transfer/export/redis_libraries.h"

#include <fmt/format.h>

#include <algorithm>

#include "transfer/load/function_plan.h"

namespace ringhold::transfer {

Result<void> check_libraries(RedisTarget& target, const std::vector<std::string>& codes, bool replaces) {
  if (codes.empty()) return {};
  const Result<std::vector<std::string>> present = target.libraries();
  if (!present) return present.error();
  const auto is_exported = [&codes](const std::string& code) {
    return std::ranges::find(codes, code) != codes.end();
  };
  if (!replaces && !std::ranges::all_of(*present, is_exported))
    return Error{target.name() +
                 " has other libraries of functions; --replace overwrites those that have the same names"};
  if (const std::string conflict = find_function_conflict(codes, *present); !conflict.empty())
    return Error{fmt::format(
        "{} would refuse the functions ({}): remove the library that has this function with FUNCTION DELETE",
        target.name(), conflict)};
  return target.check_permitted({"FUNCTION", "LOAD", "REPLACE", ""});
}

Result<void> load_libraries(RedisTarget& target, const std::vector<std::string>& codes) {
  for (const std::string& code : codes) {
    if (const Result<ReplyValue> loaded = target.call({"FUNCTION", "LOAD", "REPLACE", code}); !loaded)
      return loaded.error();
  }
  return {};
}

}  // namespace ringhold::transfer
