#include "dataserver/commands/arguments.h"

#include <fmt/core.h>

#include "common/base/text.h"
#include "common/command/wait_time.h"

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

std::optional<std::int64_t> bounded_argument(CommandContext& context, std::string_view text, std::int64_t min,
                                             std::string_view error) {
  const auto value = parse_int64(text);
  if (value && *value >= min) return value;
  return refuse(context, error);
}

std::optional<PopArguments> pop_arguments(CommandContext& context, std::span<const std::string_view> args,
                                          std::string_view front, std::string_view back) {
  const auto keys = bounded_argument(context, args[0], 1, "ERR numkeys should be greater than 0");
  if (!keys) return std::nullopt;
  if (static_cast<std::uint64_t>(*keys) >= args.size() - 1) return refuse(context, errors::kSyntax);
  PopArguments parsed{.keys = args.subspan(1, static_cast<std::size_t>(*keys))};
  const std::string_view end = args[1 + parsed.keys.size()];
  parsed.from_front = equals_ignore_case(end, front);
  if (!parsed.from_front && !equals_ignore_case(end, back)) return refuse(context, errors::kSyntax);
  const auto options = args.subspan(2 + parsed.keys.size());
  if (options.empty()) return parsed;
  if (options.size() == 1 || !equals_ignore_case(options[0], "count"))
    return refuse(context, errors::kSyntax);
  const auto count = bounded_argument(context, options[1], 1, "ERR count should be greater than 0");
  if (!count) return std::nullopt;
  if (options.size() > 2) return refuse(context, errors::kSyntax);
  parsed.count = *count;
  return parsed;
}

bool reply_if_no_time(CommandContext& context, std::string_view wait_time) {
  const auto time = parse_wait_time(wait_time);
  if (!time) context.reply.error(time.error().message);
  return !time;
}

void reply_invalid_expire(CommandContext& context, std::string_view command) {
  context.reply.error(fmt::format("ERR invalid expire time in '{}' command", command));
}

}  // namespace ringhold
