// The commands on single members of sets.
#include "dataserver/store/types/set/sets.h"

#include "dataserver/commands/arguments.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/large_replies.h"
#include "dataserver/commands/set_replies.h"
#include "dataserver/store/keyspace/keys_ahead.h"

namespace ringhold {

std::optional<SetMembers> members_or_error(CommandContext& context, std::string_view key, Use use) {
  auto members = sets::read(context.store, key, context.now, use);
  if (!members) context.reply.error(errors::kWrongType);
  return members;
}

std::optional<std::vector<SetMembers>> members_or_error(CommandContext& context,
                                                        std::span<const std::string_view> keys) {
  std::vector<SetMembers> sets;
  KeysAhead ahead(context.store, ArgumentKeys(keys));
  for (const std::string_view key : keys) {
    ahead.step();
    const auto set = members_or_error(context, key);
    if (!set) return std::nullopt;
    sets.push_back(*set);
  }
  return sets;
}

void reply_members(CommandContext& context, BoundedReply& bound, const SetMembers& set) {
  if (set.table() != nullptr && reply_slowly(context, *set.table(), MemberReplyForm::kSet)) return;
  context.reply.set(set.size());
  set.for_each([&](const StringValue& member) {
    if (!bound.is_over()) reply_item(context, member);
  });
}

namespace handlers {

namespace {

void reply_count(CommandContext& context, const std::optional<std::size_t>& count) {
  if (!count) return context.reply.error(errors::kWrongType);
  context.reply.integer(static_cast<std::int64_t>(*count));
}

void sadd(CommandContext& context) {
  const auto args = context.args;
  reply_count(context, sets::add(context.store, args[1], args.subspan(2), context.now));
}

void scard(CommandContext& context) {
  const auto set = members_or_error(context, context.args[1]);
  if (set) reply_count(context, set->size());
}

void sismember(CommandContext& context) {
  const auto set = members_or_error(context, context.args[1]);
  if (set) context.reply.integer(set->contains(context.args[2]) ? 1 : 0);
}

void smembers(CommandContext& context) {
  const auto set = members_or_error(context, context.args[1]);
  BoundedReply bound(context.reply);
  if (set) reply_members(context, bound, *set);
}

void smismember(CommandContext& context) {
  const auto set = members_or_error(context, context.args[1]);
  if (!set) return;
  const auto members = context.args.subspan(2);
  context.reply.array(members.size());
  MembersAhead ahead(context.store, context.args[1], members);
  for (const std::string_view member : members) {
    ahead.step();
    context.reply.integer(set->contains(member) ? 1 : 0);
  }
}

// Sends the source's event if the member will move, and returns whether it will be new to the target.
bool announce_set_move(CommandContext& context) {
  const auto args = context.args;
  const auto source = sets::read(context.store, args[1], context.now, Use::kWrite);
  if (!source || args[1] == args[2] || !source->contains(args[3])) return false;
  const auto target = sets::read(context.store, args[2], context.now, Use::kWrite);
  if (target) tell_key_event(context, "srem", KeyEventClass::kSet, args[1]);
  return target && !target->contains(args[3]);
}

void smove(CommandContext& context) {
  const auto args = context.args;
  const bool tells_target = context.store.event_queue() != nullptr && announce_set_move(context);
  const auto moved = sets::move(context.store, args[1], args[2], args[3], context.now);
  if (!moved) return context.reply.error(errors::kWrongType);
  if (tells_target) tell_key_event(context, "sadd", KeyEventClass::kSet, args[2]);
  context.reply.integer(*moved ? 1 : 0);
}

void srem(CommandContext& context) {
  const auto args = context.args;
  reply_count(context, sets::remove(context.store, args[1], args.subspan(2), context.now));
}

}  // namespace

constinit const HandlerTable kSetsHandlers = {
    {CommandId::kSadd, sadd},
    {CommandId::kScard, scard},
    {CommandId::kSismember, sismember},
    {CommandId::kSmembers, smembers},
    {CommandId::kSmismember, smismember},
    {CommandId::kSmove, smove},
    {CommandId::kSrem, srem},
};

}  // namespace handlers
}  // namespace ringhold
