#include "dataserver/commands/random_arguments.h"

#include <algorithm>
#include <limits>

#include "common/base/limits.h"
#include "common/base/text.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/command_room.h"
#include "dataserver/commands/own_limits.h"

namespace ringhold {

std::optional<RandomArguments> random_arguments(CommandContext& context, std::string_view with_word) {
  constexpr std::int64_t kCountMax = std::numeric_limits<std::int64_t>::max();
  const auto args = context.args;
  const auto count = integer_argument(context, args[2]);
  if (!count) return std::nullopt;
  const bool with_values = args.size() == 4 && equals_ignore_case(args[3], with_word);
  if (*count < -kCountMax) return refuse(context, errors::kNotNegatable);
  if (args.size() > 3 && !with_values) return refuse(context, errors::kSyntax);
  if (with_values && (*count < -kCountMax / 2 || *count > kCountMax / 2))
    return refuse(context, "ERR value is out of range");
  return RandomArguments{.count = static_cast<std::size_t>(*count < 0 ? -*count : *count),
                         .repeated = *count < 0,
                         .with_values = with_values,
                         .reply = &context.reply};
}

std::optional<std::size_t> picks_of(CommandContext& context, const RandomArguments& how, std::size_t size) {
  if (size == 0) return 0;
  if (how.repeated && how.count > limits::kRandomPicksMax) {
    // Redis refuses only a count that could overflow.
    if (how.count <= INT64_MAX / 2) refuse_whole(context, kTooLargeToReply);
    return refuse(context, "ERR value is out of range");
  }
  const std::size_t picks = how.repeated ? how.count : std::min(how.count, size);
  if (picks > reply_bytes_left(context) / kBulkFramingMin) return refuse(context, kTooLargeToReply);
  if (!how.repeated && CommandRoom(context).refuses(bytes_to_pick_distinct(size, picks))) return std::nullopt;
  return picks;
}

}  // namespace ringhold
