#include "transfer/export/redis_libraries.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.h"
#include "transfer/load/function_plan.h"

namespace ringhold::transfer {

Result<void> check_libraries(RedisTarget& target, const std::vector<std::string>& codes, bool replaces) {
  if (codes.empty()) return {};
  const Result<std::vector<std::string>> present = target.libraries();
  if (!present) return present.error();
  for (const std::string& other : replaces ? std::vector<std::string>() : *present) {
    const Result<std::string> name = FunctionLibraries::name_of(other);
    const auto would_overwrite = [&](const std::string& code) {
      const Result<std::string> own = FunctionLibraries::name_of(code);
      return name && own && *name == *own && code != other;
    };
    if (std::ranges::any_of(codes, would_overwrite))
      return Error{fmt::format("{} has another library '{}'; --replace overwrites it", target.name(),
                               printable(*name))};
  }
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
