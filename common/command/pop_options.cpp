#include "common/command/pop_options.h"

#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/command/error_text.h"
#include "common/command/wait_time.h"

namespace ringhold {

namespace {

bool take_end(const CommandRow& row, std::string_view word, bool& is_front) {
  const bool is_list = row.group == CommandGroup::kList;
  is_front = equals_ignore_case(word, is_list ? "left" : "min");
  return is_front || equals_ignore_case(word, is_list ? "right" : "max");
}

// Parses `numkeys key [key ...] end [COUNT count]`. Returns an error message, or null on success.
const char* take_counted_keys(const CommandRow& row, std::span<const std::string_view> words,
                              PopOptions& pop) {
  const std::int64_t keys = parse_int64(words[0]).value_or(0);
  if (keys < 1) return "ERR numkeys should be greater than 0";
  if (static_cast<std::uint64_t>(keys) >= words.size() - 1) return errors::kSyntax;
  pop.keys = words.subspan(1, static_cast<std::size_t>(keys));
  if (!take_end(row, words[1 + pop.keys.size()], pop.from_front)) return errors::kSyntax;
  const auto options = words.subspan(2 + pop.keys.size());
  if (options.empty()) return nullptr;
  if (options.size() == 1 || !equals_ignore_case(options[0], "count")) return errors::kSyntax;
  pop.count = parse_int64(options[1]).value_or(0);
  if (pop.count < 1) return "ERR count should be greater than 0";
  return options.size() > 2 ? errors::kSyntax : nullptr;
}

// Returns true if the count is so large that the command's memory use must be checked (Growth::is_costly).
// The reply may be several times larger than the stored elements, and one batch may contain thousands of such
// commands.
bool pops_many_elements(std::int64_t count) {
  return count > static_cast<std::int64_t>(limits::kFewElements);
}

}  // namespace

Result<PopOptions> parse_pop(const CommandRow& row, std::span<const std::string_view> args) {
  PopOptions pop;
  if (row.keys.numkeys_at > 0) {
    const auto words = args.subspan(static_cast<std::size_t>(row.keys.numkeys_at));
    if (const char* error = take_counted_keys(row, words, pop)) return Error{error};
  } else if (row.keys.second_flags != 0) {
    pop.keys = args.subspan(1, 1);
    const bool names_ends = args.size() >= 5;
    if (names_ends && !(take_end(row, args[3], pop.from_front) && take_end(row, args[4], pop.to_front)))
      return Error{errors::kSyntax};
  } else {
    pop.keys = args.subspan(1, args.size() - 2);
  }
  if (!row.has(kBlocking)) return pop;
  const auto time = wait_time(row, args);
  return time ? Result<PopOptions>(pop) : time.error();
}

void effects_of_pop(const CommandRow& row, std::span<const std::string_view> args, Effects& effects) {
  const Result<PopOptions> pop = parse_pop(row, args);
  effects.is_valid = pop.ok();
  effects.growth.is_costly = pop && pops_many_elements(pop->count);
}

void effects_of_counted_pop(const CommandRow& /*row*/, std::span<const std::string_view> args,
                            Effects& effects) {
  effects.growth.is_costly = args.size() == 3 && pops_many_elements(parse_int64(args[2]).value_or(0));
}

}  // namespace ringhold
