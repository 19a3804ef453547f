// The commands that take whatever members there are: random ones (SPOP, SRANDMEMBER), or a few at each call
// (SSCAN).
#include <string>
#include <unordered_set>
#include <vector>

#include "dataserver/commands/arguments.h"
#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/command_room.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/random_arguments.h"
#include "dataserver/commands/scan_replies.h"
#include "dataserver/commands/set_replies.h"
#include "dataserver/store/types/set/repeated_members.h"
#include "dataserver/store/types/set/sets.h"

namespace ringhold::handlers {

namespace {

// Calls `use(source, name)` with the set as a source of picks and a function that names an item of it.
template <typename Use>
void with_source(const SetMembers& set, Use&& use) {
  if (const MemberTable* table = set.table()) {
    return use(TableItems(*table), [](const Element* element) { return StringValue::raw(element->name()); });
  }
  use(set.hashed(), [](const HashedItems::Item* item) { return item->name; });
}

template <typename Visit>
void pick_members(const SetMembers& set, const RandomArguments& how, Seed& seed, Visit&& visit) {
  const auto visit_at = [&](std::size_t index) { visit(set.packed_at(index)); };
  if (set.table() == nullptr && pick_few_indexes(set.size(), how, seed, visit_at)) return;
  with_source(set, [&](const auto& source, auto&& name) {
    pick(source, how, seed.value(), [&](const auto* item) { visit(name(item)); });
  });
}

void remove_members(CommandContext& context, std::span<const std::string> members) {
  const std::vector<std::string_view> views(members.begin(), members.end());
  sets::remove(context.store, context.args[1], views, context.now);
}

std::optional<SetMembers> members_to_pop(CommandContext& context) {
  auto set = members_or_error(context, context.args[1], Use::kWrite);
  if (set) sets::order_for_write(context.store, *set);
  return set;
}

void pop_few(CommandContext& context, BoundedReply& bound, const SetMembers& set, std::size_t count) {
  std::vector<std::string> popped;
  pick_members(set, {.count = count}, context.seed, [&](const StringValue& member) {
    if (bound.is_over()) return;
    IntText scratch;
    popped.emplace_back(member.text(scratch));
    context.reply.bulk(popped.back());
  });
  if (!bound.is_over()) remove_members(context, popped);
}

// Picks those that stay, and makes a new set of them.
void pop_most(CommandContext& context, BoundedReply& bound, const SetMembers& set, std::size_t count) {
  std::vector<StringValue> kept;
  with_source(set, [&](const auto& source, auto&& name) {
    std::unordered_set<const void*> stay;
    RandomSequence random(context.seed.value());
    pick_distinct(source, set.size() - count, random, [&](const auto* item) { stay.insert(item); });
    source.for_each([&](const auto* item) {
      if (stay.contains(item)) {
        kept.push_back(name(item));
      } else if (!bound.is_over()) {
        reply_item(context, name(item));
      }
    });
  });
  if (bound.is_over()) return;
  sets::replace(context.store, context.args[1], {.members = kept, .keeps_deadline = true}, context.now);
}

void pop_count(CommandContext& context, std::size_t count) {
  // Redis's border between the two ways; it shows in the encoding of what is left.
  constexpr std::size_t kFew = 5;
  const auto set = members_to_pop(context);
  if (!set) return;
  BoundedReply bound(context.reply);
  if (count >= set->size()) {
    reply_members(context, bound, *set);
    if (!bound.is_over()) sets::replace(context.store, context.args[1], {}, context.now);
    return;
  }
  // Each member is remembered in up to three containers.
  constexpr std::size_t kBytesOfMember = 160;
  if (count > limits::kFewElements && CommandRoom(context).refuses(count * kBytesOfMember)) return;
  context.reply.set(count);
  if (count == 0) return;
  if ((set->size() - count) * kFew > count) {
    pop_few(context, bound, *set, count);
  } else {
    pop_most(context, bound, *set, count);
  }
}

void scan_packed(CommandContext& context, const SetMembers& set, const ScanOptions& options) {
  std::vector<StringValue> found;
  set.for_each([&](const StringValue& member) {
    IntText scratch;
    if (options.matches(member.text(scratch))) found.push_back(member);
  });
  reply_scan_head(context, 0, found.size());
  for (const StringValue& member : found) reply_item(context, member);
}

void spop(CommandContext& context) {
  const auto args = context.args;
  if (args.size() > 3) return context.reply.error(errors::kSyntax);
  if (args.size() == 3) {
    const auto count = bounded_argument(context, args[2], 0, errors::kNegativeCount);
    if (count) pop_count(context, static_cast<std::size_t>(*count));
    return;
  }
  const auto set = members_to_pop(context);
  if (!set) return;
  if (set->empty()) return context.reply.null();
  BoundedReply bound(context.reply);
  pop_few(context, bound, *set, 1);
}

void srandmember(CommandContext& context) {
  const auto args = context.args;
  if (args.size() > 3) return context.reply.error(errors::kSyntax);
  const bool counted = args.size() == 3;
  const auto how = counted ? random_arguments(context, "") : RandomArguments();
  if (!how) return;
  const auto set = members_or_error(context, args[1]);
  if (!set) return;
  if (!counted && set->empty()) return context.reply.null();
  const auto picks = picks_of(context, *how, set->size());
  if (!picks) return;
  BoundedReply bound(context.reply);
  if (counted) context.reply.array(*picks);
  if (*picks == 0) return;
  pick_members(*set, *how, context.seed, [&](const StringValue& member) {
    if (!bound.is_over()) reply_item(context, member);
  });
}

// The options of a key that is missing or of another type are not looked at, as in Redis.
void sscan(CommandContext& context) {
  const auto cursor = cursor_argument(context, context.args[2]);
  if (!cursor) return;
  const auto set = members_or_error(context, context.args[1]);
  if (!set) return;
  if (set->empty()) return reply_scan_head(context, 0, 0);
  const auto options = parse_scan_options(context.args.subspan(3), ScanOf::kMembers);
  if (reply_if_invalid(context, options)) return;
  if (const MemberTable* table = set->table()) {
    reply_table_scan(context, *table, *cursor, *options);
  } else {
    scan_packed(context, *set, *options);
  }
}

}  // namespace

constinit const HandlerTable kSetPicksHandlers = {
    {CommandId::kSpop, spop},
    {CommandId::kSrandmember, srandmember},
    {CommandId::kSscan, sscan},
};

}  // namespace ringhold::handlers
