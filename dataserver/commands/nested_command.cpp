#include "dataserver/commands/nested_command.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/base/text.h"
#include "common/command/effects.h"
#include "common/command/envelopes.h"
#include "common/command/lookup_error.h"
#include "common/resp/time_reply.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/command_room.h"
#include "dataserver/commands/command_writes.h"
#include "dataserver/commands/key_copies.h"
#include "dataserver/commands/own_limits.h"
#include "dataserver/commands/runs_to_end.h"
#include "dataserver/commands/sent_message.h"

namespace ringhold {

namespace {

// A transaction's messages are among its arguments, but a script can make any number.
void publish_later(const CommandRow& row, CommandContext& context) {
  if (context.messages == nullptr) return context.reply.integer(0);
  std::vector<SentMessage>& messages = *context.messages;
  const std::size_t before = messages.empty() ? 0 : messages.back().bytes_so_far;
  if (context.in_script && before > context.store.memory_limits().script_messages_bytes_max)
    return context.reply.error("ERR the script has published too much: publish less per call");
  messages.push_back({row.id == CommandId::kPublish ? ChannelKind::kChannel : ChannelKind::kShard,
                      std::string(context.args[1]), std::string(context.args[2]),
                      before + sizeof(SentMessage) + context.args[1].size() + context.args[2].size(),
                      context.store.tenant(), context.store.tenants().home_of(context.store.database()),
                      context.reply.out().size()});
  const std::size_t receivers =
      context.subscribers == nullptr
          ? 0
          : context.subscribers->count_receivers(messages.back(), context.store.database());
  context.reply.integer(static_cast<std::int64_t>(receivers));
}

bool is_refused_at_ceiling(const CommandRow& row, const CommandContext& context, std::uint64_t paid_bytes) {
  return context.bounds.has_ceiling() && exceeds_ceiling(context, 0, paid_bytes) &&
         effects_of(row, context.args).growth.adds;
}

// A write that a limit refuses is not recorded, because there is nothing to roll back for it.
void run_and_record(const CommandRow& row, CommandContext& context) {
  const std::size_t start = context.reply.out().size();
  const std::uint64_t changes = context.store.changes();
  context.seed = context.writes->add(context.args);
  const Clock* clock = context.writes->clock;
  const MonoTime began = clock != nullptr ? clock->tick() : MonoTime();
  run_handler(row, context);
  if (clock != nullptr) context.writes->time += clock->tick() - began;
  const std::string_view reply = context.reply.out().view().substr(start);
  if (context.store.changes() == changes && !own_limit_in(reply, context).empty())
    context.writes->remove_last();
}

// A tenant keeps its ceilings, because its endless script must not cost the others their server.
void lift_ceiling_if_needed(CommandContext& context) {
  if (runs_to_end(context.writes) && !context.store.database().is_for_tenants())
    context.bounds.memory_ceiling = 0;
}

void run_write(const CommandRow& row, CommandContext& context) {
  CommandWrites& writes = *context.writes;
  writes.has_written = true;
  if (writes.savepoint != nullptr && !writes.savepoint->before_write(row, context.args)) {
    writes.savepoint = nullptr;
    lift_ceiling_if_needed(context);
  }
  writes.is_for_log ? run_and_record(row, context) : run_handler(row, context);
}

}  // namespace

// Every transaction comes this way, so its commands are not looked up.
bool is_publishing_transaction(const CommandRow& row, std::span<const std::string_view> args) {
  if (!is_transaction(row)) return false;
  Envelope envelope(row, args);
  for (Envelope::Args command; envelope.next(command);) {
    if (command.size() == 3 &&
        (equals_ignore_case(command[0], "publish") || equals_ignore_case(command[0], "spublish")))
      return true;
  }
  return false;
}

void insert_receiver_counts(ByteBuffer& reply, std::span<const SentMessage> messages,
                            const SubscriberCounter& subscribers, Database database) {
  constexpr std::string_view kNobody = ":0\r\n";
  const ByteBuffer uncounted = std::exchange(reply, ByteBuffer());
  const std::string_view text = uncounted.view();
  std::size_t copied = 0;
  for (const SentMessage& message : messages) {
    // The whole reply may have been replaced by an error.
    if (!text.substr(std::min(message.count_at, text.size())).starts_with(kNobody)) break;
    reply.append(text.substr(copied, message.count_at - copied));
    const std::size_t receivers = subscribers.count_receivers(message, database);
    ReplyWriter(reply, RespVersion::k2).integer(static_cast<std::int64_t>(receivers));
    copied = message.count_at + kNobody.size();
  }
  reply.append(text.substr(copied));
}

bool run_nested(const CommandRow& row, CommandContext& context, std::uint64_t paid_bytes) {
  switch (row.id) {
    case CommandId::kPing:
      context.args.size() > 1 ? context.reply.bulk(context.args[1]) : context.reply.simple("PONG");
      return true;
    case CommandId::kEcho:
      context.reply.bulk(context.args[1]);
      return true;
    case CommandId::kTime:
      reply_with_time(context.reply, context.now * 1000 + context.microseconds);
      return true;
    case CommandId::kPublish:
    case CommandId::kSpublish:
      publish_later(row, context);
      return true;
    case CommandId::kUnwatch:
      context.reply.ok();
      return true;
    default:
      break;
  }
  const Handler handler = row.has(kInternal) ? nullptr : store_handler(row.id);
  if (handler == nullptr) return false;
  lift_ceiling_if_needed(context);
  if (KeyCopies* copies = copies_of(context)) {
    row.group == CommandGroup::kScripting ? run_handler(row, context) : copies->run(row, context);
  } else if (is_refused_at_ceiling(row, context, paid_bytes)) {
    context.reply.error(kOutOfMemory);
  } else if (context.writes != nullptr && !row.is_read_only() && !is_script(row) &&
             !stores_nothing(row, context.args)) {
    run_write(row, context);
  } else {
    run_handler(row, context);
  }
  return true;
}

}  // namespace ringhold
