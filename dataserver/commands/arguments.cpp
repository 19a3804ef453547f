#include "dataserver/commands/arguments.h"

#include <fmt/format.h>

#include "common/base/text.h"

namespace ringhold {

std::nullopt_t refuse(CommandContext& context, std::string_view error) {
  context.reply.error(error);
  return std::nullopt;
}

bool fail(CommandContext& context, std::string_view error) {
  context.reply.error(error);
  return false;
}

std::optional<std::int64_t> integer_argument(CommandContext& context, std::string_view text) {
  const auto value = parse_int64(text);
  if (!value) context.reply.error(errors::kNotInteger);
  return value;
}

std::optional<std::pair<std::int64_t, std::int64_t>> integer_pair(CommandContext& context, std::size_t at) {
  const auto first = parse_int64(context.args[at]);
  const auto second = parse_int64(context.args[at + 1]);
  if (!first || !second) return refuse(context, errors::kNotInteger);
  return std::pair(*first, *second);
}

std::optional<std::int64_t> bounded_argument(CommandContext& context, std::string_view text, std::int64_t min,
                                             std::string_view error) {
  const auto value = parse_int64(text);
  if (value && *value >= min) return value;
  return refuse(context, error);
}

std::optional<UnixMs> expire_deadline(CommandContext& context, const ExpireArgument& argument,
                                      std::string_view command, std::int64_t time_min) {
  const auto time = integer_argument(context, argument.text);
  if (!time) return std::nullopt;
  UnixMs deadline = *time;
  const std::int64_t factor = argument.unit == TimeUnit::kSeconds ? 1000 : 1;
  const UnixMs base = argument.base == TimeBase::kNow ? context.now : 0;
  if (*time < time_min || __builtin_mul_overflow(deadline, factor, &deadline) ||
      __builtin_add_overflow(deadline, base, &deadline)) {
    return refuse(context, fmt::format("ERR invalid expire time in '{}' command", to_lower(command)));
  }
  return deadline;
}

}  // namespace ringhold
