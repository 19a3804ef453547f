#include "dataserver/commands/own_limits.h"

#include <algorithm>
#include <string>

#include "common/base/text.h"
#include "common/command/effects.h"
#include "common/command/envelopes.h"
#include "common/json/limits.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/command_cost.h"
#include "dataserver/commands/command_writes.h"
#include "dataserver/commands/runs_to_end.h"

namespace ringhold {

namespace {

// The beginnings of the errors. A new limit on a command belongs here.
constexpr std::string_view kLimitErrors[] = {"OOM ",
                                             kTooLargeToReply,
                                             "ERR the script has published too much",
                                             "ERR loaded scripts are limited to",
                                             "ERR the same large keys are named too often",
                                             "ERR the pattern is too",
                                             "ERR SORT reads",
                                             "ERR the BY and GET patterns of SORT read",
                                             "ERR the result of SORT has too many items",
                                             "ERR the value is too large to be dumped",
                                             "ERR the value cannot be restored",
                                             "ERR the stream remembers",
                                             "ERR GEOSEARCH BYPOLYGON may have at most",
                                             "ERR the path takes too many steps",
                                             "ERR the path has more than"};
// These stand inside an error of the JSON parsers.
constexpr std::string_view kJsonLimitErrors[] = {limits::kBeyondDocumentLimits, "the path is longer than",
                                                 "filters and parentheses are nested"};

// Redis refuses a SETRANGE beyond 512 MB, too.
bool is_beyond_any_string(std::span<const std::string_view> args) {
  return equals_ignore_case(args[0], "setrange") &&
         parse_uint64(args[2]).value_or(0) + args[3].size() > limits::kValueBytesMax;
}

bool replies_briefly(const CommandRow& row, std::span<const std::string_view> args) {
  switch (row.id) {
    case CommandId::kIncr:
    case CommandId::kIncrby:
    case CommandId::kIncrbyfloat:
    case CommandId::kDecr:
    case CommandId::kDecrby:
    case CommandId::kHincrby:
    case CommandId::kHincrbyfloat:
    case CommandId::kZincrby:
    case CommandId::kZscore:
    case CommandId::kZcount:
    case CommandId::kTtl:
    case CommandId::kPttl:
    case CommandId::kXack:
    case CommandId::kXdel:
    case CommandId::kXlen:
    case CommandId::kXtrim:
    case CommandId::kFlushall:
    case CommandId::kFlushdb:
    case CommandId::kDbsize:
    case CommandId::kPing:
    case CommandId::kTime:
    case CommandId::kPublish:
    case CommandId::kSpublish:
    case CommandId::kUnwatch:
      return true;
    case CommandId::kSet:
      return args.size() == 3 || (effects_of(row, args).first_key_flags & kKeyAccess) == 0;
    case CommandId::kXadd:  // With IDMP it is of a later level, and may reach the limit on such IDs.
      return effects_of(row, args).level == row.level;
    case CommandId::kAppend:
      return false;
    default:
      break;
  }
  const bool has_keys = row.routing == Routing::kKeys || row.routing == Routing::kSplit;
  return has_keys && (row.keys.flags & kKeyAccess) == 0 && !row.has(kCostly) && !is_script(row) &&
         row.group != CommandGroup::kJson && row.group != CommandGroup::kStream;
}

}  // namespace

bool has_own_string_limit(const Store& store) {
  return store.options().value_bytes_max == limits::durable_value_bytes_max;
}

std::string_view own_limit_in(std::string_view reply, const CommandContext& context) {
  if (!reply.starts_with('-')) return {};
  const std::string_view error = reply.substr(1, reply.find('\r') - 1);
  if (error == kReplyDropped) return kTooLargeToReply;
  const auto begins_with = [error](std::string_view text) { return error.starts_with(text); };
  const auto contains = [error](std::string_view text) { return error.find(text) != std::string_view::npos; };
  const bool is_own = std::ranges::any_of(kLimitErrors, begins_with) ||
                      std::ranges::any_of(kJsonLimitErrors, contains) ||
                      (error == errors::kTooLong && has_own_string_limit(context.store) &&
                       !is_beyond_any_string(context.args));
  return is_own ? error : std::string_view();
}

void refuse_whole(const CommandContext& context, std::string_view error) {
  if (context.writes == nullptr || runs_to_end(context.writes)) return;
  context.writes->refuse(std::string(error), context.in_script);
}

bool may_reach_limit(const CommandRow& row, std::span<const std::string_view> args) {
  const auto is_too_long = [](std::string_view arg) { return arg.size() > limits::durable_value_bytes_max; };
  return !replies_briefly(row, args) || std::ranges::any_of(args, is_too_long);
}

bool may_stop_halfway(const CommandRow& row, std::span<const std::string_view> args) {
  if (!is_transaction(row) || row.is_read_only()) return false;
  bool may_reach = false;
  for_each_command(row, args, [&may_reach](const CommandRow& inner, Envelope::Args command) {
    may_reach = may_reach || may_reach_limit(inner, command);
  });
  return may_reach;
}

// A later command may delete what a read returns. So a proxy's bound refuses no read that the proxy can take.
TransactionReplyBounds::TransactionReplyBounds(const CommandContext& context)
    : whole(reply_bytes_bound(context) + reply_bytes_bound(context) / 2),
      writes(write_reply_bytes_max(context)),
      reads(writes < reply_bytes_bound(context)
                ? writes
                : std::clamp<std::size_t>(context.store.memory_limits().reply_bytes_max, writes, whole)) {}

}  // namespace ringhold
