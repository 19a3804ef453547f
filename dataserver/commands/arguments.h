// Small parts that all handlers share: reading arguments, and Redis's error texts.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "common/base/old_levels.h"
#include "common/command/error_text.h"
#include "common/command/field_options.h"
#include "common/command/string_options.h"
#include "dataserver/commands/handler.h"
#include "dataserver/store/store.h"

namespace ringhold {

namespace errors {

inline constexpr std::string_view kTooLong = "ERR string exceeds maximum allowed size (proto-max-bulk-len)";
inline constexpr std::string_view kOverflow = "ERR increment or decrement would overflow";
inline constexpr std::string_view kNotFinite = "ERR increment would produce NaN or Infinity";
inline constexpr std::string_view kNoSuchKey = "ERR no such key";
inline constexpr std::string_view kSameObject = "ERR source and destination objects are the same";
inline constexpr std::string_view kNotInt32 =
    "ERR value is out of range, value must between -2147483648 and 2147483647";
inline constexpr std::string_view kNotNegatable =
    "ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807";
inline constexpr std::string_view kNegativeCount = "ERR value is out of range, must be positive";
inline constexpr std::string_view kDbIndex = "ERR DB index is out of range";

}  // namespace errors

// For parsers of arguments: these reply with the error, and return the parser's result for that case.
std::nullopt_t refuse(CommandContext& context, std::string_view error);
bool fail(CommandContext& context, std::string_view error);

// Parses an argument as an int64. Nullopt after replying with an error; the handler then just returns.
std::optional<std::int64_t> integer_argument(CommandContext& context, std::string_view text);

// The same for args[at] and the argument after it, such as the two ends of a range.
std::optional<std::pair<std::int64_t, std::int64_t>> integer_pair(CommandContext& context, std::size_t at);

// An int64 of at least `min`. Nullopt after replying with `error`, also if it is not a number.
std::optional<std::int64_t> bounded_argument(CommandContext& context, std::string_view text, std::int64_t min,
                                             std::string_view error);

// True after replying with the error of a parser.
template <typename Options>
bool reply_if_invalid(CommandContext& context, const Result<Options>& parsed) {
  if (!parsed) context.reply.error(parsed.error().message);
  return !parsed;
}
inline bool reply_if_invalid(CommandContext& context, const ParsedOptions& parsed) {
  if (!parsed.error.empty()) context.reply.error(parsed.error);
  return !parsed.error.empty();
}

// Converts the argument to a deadline. Nullopt after replying that it is not a number, is below `time_min`,
// or is too large; `command` is the name for that reply.
std::optional<UnixMs> expire_deadline(CommandContext& context, const ExpireArgument& argument,
                                      std::string_view command, std::int64_t time_min = 1);

inline bool rule_allows(const ExpireRule& rule, UnixMs old_deadline, UnixMs deadline) {
  if (old_deadline == kNoDeadline) return !rule.xx && !rule.gt;
  return !rule.nx && (!rule.gt || deadline > old_deadline) && (!rule.lt || deadline < old_deadline);
}

// True after replying that the key of a List, Stream or Zset has another type.
template <typename Value>
bool reply_if_wrong_type(CommandContext& context, const Value& value) {
  if (!value.is_wrong_type()) return false;
  context.reply.error(errors::kWrongType);
  return true;
}

// An element of a collection, as a bulk string.
inline void reply_item(CommandContext& context, const StringValue& item) {
  IntText scratch;
  context.reply.bulk(item.text(scratch));
}

inline Place find(CommandContext& context, std::string_view key, Use use) {
  return context.store.find(key, context.now, use);
}

// Whether older commands take the options of kLevelOfRedis74. A log of a lower level may hold such a command,
// which has failed, and must fail again.
inline bool takes_newer_options(const CommandContext& context) {
  return context.store.level() >= kLevelOfRedis74;
}
// The same for those of kLevelOfRedis88.
inline bool takes_newest_options(const CommandContext& context) {
  return context.store.level() >= kLevelOfRedis88;
}
// Whether results are those of Redis 7.4 where earlier levels had those of another version.
inline bool has_redis74_results(const CommandContext& context) {
  return context.store.level() >= kLevelOfRedis74Results;
}
// The same for the results that followed Redis 7.0 below kLevelOfSameResults.
inline bool has_same_results(const CommandContext& context) {
  return context.store.level() >= kLevelOfSameResults;
}

}  // namespace ringhold
