// XNACK lets a consumer give entries back. The entries stay pending without a consumer, and are claimed
// before all other entries.
#include <fmt/format.h>

#include <limits>
#include <vector>

#include "common/base/text.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/stream_arguments.h"

namespace ringhold::handlers {

namespace {

struct Release {
  // True for SILENT, which takes the last delivery off the delivery count.
  bool is_silent = false;
  // The new delivery count: the value of RETRYCOUNT, or the maximum for FATAL.
  std::optional<std::uint64_t> deliveries;
  // True for FORCE, which also releases entries that are not pending.
  bool is_forced = false;
  std::span<const std::string_view> ids;
};

// Parses the option at args[at], and advances `at` to the option's last word. Returns false after replying
// with an error.
bool take_release_option(CommandContext& context, std::size_t& at, Release& release) {
  const auto args = context.args;
  const bool has_more = at + 1 < args.size();
  if (equals_ignore_case(args[at], "force")) {
    release.is_forced = true;
  } else if (has_more && equals_ignore_case(args[at], "ids")) {
    const auto count = bounded_argument(context, args[++at], 1, "ERR numids must be a positive integer");
    if (!count) return false;
    if (static_cast<std::size_t>(*count) >= args.size() - at)
      return fail(context, "ERR number of IDs doesn't match numids");
    release.ids = args.subspan(at + 1, static_cast<std::size_t>(*count));
    at += release.ids.size();
  } else if (has_more && equals_ignore_case(args[at], "retrycount")) {
    const auto count = integer_argument(context, args[++at]);
    if (!count) return false;
    if (*count < 0) return fail(context, "ERR Invalid RETRYCOUNT value, must be >= 0");
    release.deliveries = static_cast<std::uint64_t>(*count);
  } else {
    return fail(context, fmt::format("ERR Unrecognized XNACK option '{}'", until_nul(args[at])));
  }
  return true;
}

std::optional<Release> release_arguments(CommandContext& context) {
  const std::string_view mode = context.args[3];
  Release release;
  release.is_silent = equals_ignore_case(mode, "silent");
  if (equals_ignore_case(mode, "fatal")) {
    release.deliveries = std::numeric_limits<std::int64_t>::max();
  } else if (!release.is_silent && !equals_ignore_case(mode, "fail")) {
    return refuse(context, "ERR mode must be SILENT, FAIL, or FATAL");
  }
  for (std::size_t at = 4; at < context.args.size(); ++at) {
    if (!take_release_option(context, at, release)) return std::nullopt;
  }
  if (release.ids.empty()) return refuse(context, "ERR syntax error, expected IDS keyword");
  return release;
}

void xnack(CommandContext& context) {
  streams::Stream stream(context.store, context.args[1], context.now, Use::kWrite);
  if (reply_if_wrong_type(context, stream)) return;
  StreamGroup* group = stream.exists() ? stream.value().group(context.args[2]) : nullptr;
  if (group == nullptr) return reply_no_group(context, context.args[1], context.args[2]);
  const std::optional<Release> release = release_arguments(context);
  if (!release) return;
  std::vector<StreamId> ids;
  for (const std::string_view word : release->ids) {
    const auto id = stream_id_argument(context, word);
    if (!id) return;
    if (group->pending().find(*id) || (release->is_forced && stream.value().entries().find(*id)))
      ids.push_back(*id);
  }
  context.reply.integer(static_cast<std::int64_t>(ids.size()));
  if (ids.empty()) return;
  stream.edit([&](CountedHeap& heap, StreamValue& value) {
    for (const StreamId& id : ids) {
      const auto had = group->find_pending(id);
      std::uint64_t deliveries = had ? had->deliveries : 0;
      if (release->is_silent && deliveries > 0) --deliveries;
      value.put_pending(heap, *group,
                        {id, PendingEntry::kReleased, context.now, release->deliveries.value_or(deliveries)});
    }
  });
  stream.tell_waiting();
}

}  // namespace

constinit const HandlerTable kStreamReleasesHandlers = {{CommandId::kXnack, xnack}};

}  // namespace ringhold::handlers
