// WATCH, and what EXEC becomes: TRANSACT numkeys key ... watched [key state ...] [arguments argument ...] ...
#include <algorithm>
#include <cstring>
#include <string>
#include <utility>
#include <vector>

#include "common/base/bug.h"
#include "common/base/old_levels.h"
#include "common/command/command_table.h"
#include "common/command/envelopes.h"
#include "common/resp/memory_errors.h"
#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/command_cost.h"
#include "dataserver/commands/command_writes.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/key_copies.h"
#include "dataserver/commands/nested_command.h"
#include "dataserver/commands/own_limits.h"
#include "dataserver/commands/script_runner.h"
#include "dataserver/store/keyspace/changed_keys.h"
#include "dataserver/store/store.h"

namespace ringhold::handlers {

namespace {

using Args = std::span<const std::string_view>;
struct Queued {
  const CommandRow* row = nullptr;
  Args args;
};

bool has_changed(const CommandContext& context, Args watched) {
  for (std::size_t i = 0; i < watched.size(); i += 2) {
    if (context.changed == nullptr || !context.changed->is_unchanged(watched[i], watched[i + 1], context.now))
      return true;
  }
  return false;
}

void watch(CommandContext& context) {
  std::string states;
  if (context.changed != nullptr) context.changed->watch(context.seed.value(), context.now);
  for (const std::string_view key : context.args.subspan(1)) {
    if (!states.empty()) states += ' ';
    states += context.changed == nullptr ? "0" : context.changed->state_of(key, context.now);
  }
  context.reply.bulk(states);
}

// What a transaction's plain writes add as a rule. So far it may pass the ceiling, and is not refused.
std::uint64_t paid_bytes_of(const CommandContext& context) {
  if (!context.bounds.has_ceiling()) return 0;
  std::uint64_t bytes = limits::kMiB;
  for (const std::string_view arg : context.args) bytes += limits::kScratchBytesPerWord + 2 * arg.size();
  return bytes;
}

// Executes a transaction's commands within the bound on their replies. Reads and writes each have all of it:
// whether a write fits must be the same on all replicas, and the reply to a read may differ (MEMORY USAGE).
//
// A command that passes the bound gets an error. If the transaction can be rolled back, that error then refuses
// all of it. The error stays in the reply of a read-only transaction, and of an entry from an older leader.
class ReplyAllowance {
 public:
  explicit ReplyAllowance(const CommandContext& context)
      : start_(context.reply.out().size()), paid_bytes_(paid_bytes_of(context)), left_(context) {}

  void run(const CommandRow& row, CommandContext& context) {
    if (broken("transaction-reply-unbounded")) return run_queued(row, context);
    ReplyWriter& reply = context.reply;
    std::size_t& left = left_.left_for(row);
    if (left == 0 && (row.is_read_only() || is_script(row))) {
      refuse_whole(context, kTooLargeToReply);
      return reply.error(kTooLargeToReply);
    }
    const std::size_t start = reply.out().size();
    const std::size_t end_max = start + std::max(left, limits::kSmallReplyBytes);
    // A script cannot be refused halfway, nor can a write that a release without this bound has executed.
    const bool is_recorded = context.bounds.recorded_reply_bytes_max != 0 && !row.is_read_only();
    if (!is_script(row) && !is_recorded) reply.set_end_max(end_max);
    run_queued(row, context);
    const bool is_too_large = reply.is_beyond_end() || reply.out().size() > end_max;
    reply.set_end_max(SIZE_MAX);
    if (!is_script(row) && is_too_large) replace_large_reply(row, reply, start);
    const std::string_view written = reply.out().view().substr(start);
    // Further reads would be built only to be thrown away.
    const bool is_spent = row.is_read_only() && is_error(written, kTooLargeToReply);
    left -= is_spent ? left : std::min(left, written.size());
    if (&left == &left_.reads && written.size() > limits::kSmallReplyBytes)
      large_reads_.emplace_back(start, written.size());
    if (context.writes == nullptr) return;
    // A script may return any error.
    const std::string_view limit = is_script(row) ? "" : own_limit_in(written, context);
    if (!limit.empty()) refuse_whole(context, limit);
    if (reply.out().size() - start_ > left_.whole) refuse_whole(context, kTooLargeToReply);
  }

  // Refuses reads after all, the first ones first, if a proxy could not take the whole reply.
  // What the writes have removed would be lost with it.
  void fit_whole_reply(const CommandContext& context) const {
    ByteBuffer& out = context.reply.out();
    const std::size_t end_max = start_ + left_.whole;
    if (out.size() <= end_max || large_reads_.empty()) return;
    constexpr std::string_view kError = reply_too_large(/*has_changed_nothing=*/true);
    std::size_t from = start_;
    std::size_t to = start_;
    const auto keep = [&](std::string_view bytes) {
      std::memmove(out.data_at(to), bytes.data(), bytes.size());
      to += bytes.size();
    };
    for (const auto& [start, size] : large_reads_) {
      if (to + out.size() - from <= end_max) break;
      keep(out.view().substr(from, start - from));
      keep(kError);
      if (context.messages != nullptr) {
        for (SentMessage& message : *context.messages) {
          if (message.count_at >= to - kError.size()) message.count_at -= size - kError.size();
        }
      }
      from = start + size;
    }
    keep(out.view().substr(from));
    out.truncate(to);
  }

 private:
  void run_queued(const CommandRow& row, CommandContext& context) const {
    if (!run_nested(row, context, paid_bytes_))
      context.reply.error("ERR Command not allowed inside a transaction");
  }

  std::size_t start_;
  std::uint64_t paid_bytes_;
  TransactionReplyBounds left_;
  std::vector<std::pair<std::size_t, std::size_t>> large_reads_;  // the start and size of each reply
};

// An older leader logs a transaction with a command that it does not know, and then refuses it. So must every
// replica that knows the command. Releases have executed the commands of earlier levels all the same.
bool is_known_at(ReleaseLevel log_level, const CommandRow* row) {
  return row != nullptr && row->level <= std::max(log_level, kLevelOfLocks);
}

// Such a command comes without ATOMIC only if its sender has assumed that this shard has all slots.
bool needs_all_shards(const Queued& queued) {
  const CommandRow& row = *queued.row;
  return row.routing == Routing::kScatter && !row.has(kPubSub) && row.group != CommandGroup::kScripting;
}

void execute_queued(CommandContext& context, std::span<const Queued> commands, std::string_view caller) {
  context.reply.array(commands.size());
  const Database database = context.store.database();
  ReplyAllowance allowance(context);
  for (const Queued& queued : commands) {
    CommandContext one{.args = queued.args,
                       .reply = context.reply,
                       .store = context.store,
                       .now = context.now,
                       .seed = context.seed.split(),
                       .clustered = context.clustered,
                       .microseconds = context.microseconds,
                       .scripts = context.scripts,
                       .caller = &caller,
                       .functions = context.functions,
                       .writes = context.writes,
                       .messages = context.messages,
                       .subscribers = context.subscribers,
                       .bounds = context.bounds};
    // Others may have selected theirs while a script was running.
    context.store.select(database);
    allowance.run(*queued.row, one);
    // The owner of the writes replaces the reply.
    if (context.writes != nullptr && context.writes->is_cancelled()) return;
  }
  allowance.fit_whole_reply(context);
}

// A script that only reads can be refused for a key that it has not declared.
bool may_be_refused(const Queued& queued) {
  return queued.row->is_write() || is_script(*queued.row);
}

// On a cache, a transaction either gets a savepoint or meets no limit at all.
void execute_on_cache(CommandContext& context, std::span<const Queued> commands, std::string_view caller) {
  const auto may_reach = [](const Queued& queued) { return may_reach_limit(*queued.row, queued.args); };
  const auto execute = [&] { execute_queued(context, commands, caller); };
  if (std::ranges::any_of(commands, may_reach) ||
      exceeds_ceiling(context, commands.size() * limits::kUnpackedBytesMax))
    return context.scripts->run_whole(context, /*is_transaction=*/true, execute);
  context.bounds.memory_ceiling = context.bounds.quota_ceiling = 0;
  execute();
}

// Nothing is executed before all of it is understood. As in Redis, a client's mistake in one command is that
// command's reply, and the others are executed.
void transact(CommandContext& context) {
  Envelope arguments(command_row(CommandId::kTransact), context.args);
  std::vector<Queued> commands;
  bool makes_sense = true;
  for (Args args; arguments.next(args);) {
    commands.push_back({find_command(args).row, args});
    makes_sense = makes_sense && is_known_at(context.store.level(), commands.back().row);
  }
  if (!makes_sense || !arguments.ok()) return context.reply.error("ERR malformed transaction");
  const bool has_all_keys =
      !context.clustered || (copies_of(context) != nullptr && copies_of(context)->has_all_keys());
  if (!has_all_keys && context.store.level() >= kLevelOfKeyspaceCheck &&
      std::ranges::any_of(commands, needs_all_shards))
    return context.reply.error(
        "EXECABORT Transaction discarded because one of its commands needs all shards.");
  if (has_changed(context, arguments.watched())) return context.reply.null_array();
  // A durable shard has either a list for the writes, or no way to run scripts.
  if (context.writes == nullptr && context.scripts != nullptr &&
      std::ranges::any_of(commands, may_be_refused))
    return execute_on_cache(context, commands, arguments.caller());
  execute_queued(context, commands, arguments.caller());
}

}  // namespace

constinit const HandlerTable kTransactionsHandlers = {
    {CommandId::kTransact, transact},   {CommandId::kTransactFree, transact},
    {CommandId::kTransactRo, transact}, {CommandId::kTransactScripts, transact},
    {CommandId::kWatch, watch},
};

}  // namespace ringhold::handlers
