// SINTER, SUNION, SDIFF and their forms that store or count the result.
#include "dataserver/store/types/set/set_algebra.h"

#include <algorithm>
#include <limits>
#include <string>
#include <unordered_set>

#include "common/base/text.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/command_room.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/repeated_keys.h"
#include "dataserver/commands/set_replies.h"
#include "dataserver/store/types/set/repeated_members.h"
#include "dataserver/store/types/set/sets.h"

namespace ringhold::handlers {

namespace {

constexpr std::size_t kNoLimit = std::numeric_limits<std::size_t>::max();

enum class SetOperation : std::uint8_t { kIntersection, kUnion, kDifference };

// Sets are merged in the order of their hashes, but slots that have come from different shards have different seeds.
bool have_one_order(const Store& store, std::span<const std::string_view> keys) {
  return !store.has_slot_seeds() || std::ranges::all_of(keys, [&](std::string_view key) {
    return store.member_seed(key) == store.member_seed(keys.front());
  });
}

// Returns the union or the difference of sets that have no common order.
sets::Result combine_by_names(std::span<const SetMembers> all, SetOperation operation, CommandRoom& room) {
  constexpr std::size_t kBytesOfName = 96;
  std::unordered_set<std::string> seen;
  sets::Result result;
  const auto visit = [&](const SetMembers& set, bool keeps_new) {
    set.visit_while([&](const StringValue& member) {
      IntText scratch;
      const std::string_view name = member.text(scratch);
      if (seen.emplace(name).second && room.take(kBytesOfName + name.size()) && keeps_new)
        result.members.push_back(member);
      return !room.is_spent();
    });
  };
  for (const SetMembers& set : all.subspan(1)) visit(set, operation == SetOperation::kUnion);
  visit(all.front(), /*keeps_new=*/true);
  return result;
}

// Empty after replying with an error.
std::optional<sets::Result> combine(CommandContext& context, CommandRoom& room,
                                    std::span<const std::string_view> keys, SetOperation operation,
                                    std::size_t count_max, bool is_stored = false) {
  auto found = members_or_error(context, keys);
  if (!found) return std::nullopt;
  if (is_stored) {
    for (SetMembers& set : *found) sets::order_for_write(context.store, set);
  }
  const auto size_of = [&found](std::size_t i) { return (*found)[i].size(); };
  if (refuse_repeated(context, keys, kRepeatedMembersMax, size_of)) return std::nullopt;
  const std::size_t integers_max = context.store.options().encoding.set_integers;
  sets::Result result = operation != SetOperation::kIntersection && !have_one_order(context.store, keys)
                            ? combine_by_names(*found, operation, room)
                        : operation == SetOperation::kUnion ? sets::union_of(*found, room)
                        : operation == SetOperation::kDifference
                            ? sets::difference(*found, integers_max, room)
                            : sets::intersection(*found, count_max, room);
  if (room.refuses()) return std::nullopt;
  return result;
}

// Where Redis would have made an intset of it, it is sorted.
void sort_integers(std::vector<StringValue>& members, std::size_t integers_max) {
  if (members.size() > integers_max) return;
  for (StringValue& member : members) {
    if (!member.is_integer()) member = StringValue::encode(member.bytes());
  }
  const auto is_integer = [](const StringValue& member) { return member.is_integer(); };
  if (!std::all_of(members.begin(), members.end(), is_integer)) return;
  std::sort(members.begin(), members.end(),
            [](const StringValue& a, const StringValue& b) { return a.integer() < b.integer(); });
}

void reply_combined(CommandContext& context, SetOperation operation) {
  CommandRoom room(context);
  auto result = combine(context, room, context.args.subspan(1), operation, kNoLimit);
  if (!result) return;
  sort_integers(result->members, context.store.options().encoding.set_integers);
  context.reply.set(result->members.size());
  for (const StringValue& member : result->members) reply_item(context, member);
}

void store_combined(CommandContext& context, SetOperation operation) {
  constexpr std::size_t kBytesOfMember = 64;
  CommandRoom room(context);
  const auto result =
      combine(context, room, context.args.subspan(2), operation, kNoLimit, /*is_stored=*/true);
  if (!result) return;
  std::uint64_t bytes = 0;
  for (const StringValue& member : result->members) bytes += kBytesOfMember + member.bytes().size() / 4 * 5;
  if (room.refuses_value(bytes)) return;
  const std::size_t size = result->members.size();
  sets::replace(context.store, context.args[1],
                {.members = result->members, .may_be_integers = result->may_be_integers}, context.now);
  context.reply.integer(static_cast<std::int64_t>(size));
}

// numkeys key [key ...] [LIMIT limit]
void sintercard(CommandContext& context) {
  const auto args = context.args;
  const auto keys = bounded_argument(context, args[1], 1, "ERR numkeys should be greater than 0");
  if (!keys) return;
  if (static_cast<std::uint64_t>(*keys) > args.size() - 2) {
    return context.reply.error("ERR Number of keys can't be greater than number of args");
  }
  const auto count = static_cast<std::size_t>(*keys);
  std::size_t limit = kNoLimit;
  for (std::size_t i = 2 + count; i < args.size(); i += 2) {
    if (i + 1 == args.size() || !equals_ignore_case(args[i], "limit")) {
      return context.reply.error(errors::kSyntax);
    }
    const auto given = bounded_argument(context, args[i + 1], 0, "ERR LIMIT can't be negative");
    if (!given) return;
    limit = *given == 0 ? kNoLimit : static_cast<std::size_t>(*given);
  }
  CommandRoom room(context);
  const auto result = combine(context, room, args.subspan(2, count), SetOperation::kIntersection, limit);
  if (result) context.reply.integer(static_cast<std::int64_t>(result->members.size()));
}

}  // namespace

constinit const HandlerTable kSetAlgebraHandlers = {
    {CommandId::kSdiff, with<reply_combined, SetOperation::kDifference>},
    {CommandId::kSdiffstore, with<store_combined, SetOperation::kDifference>},
    {CommandId::kSinter, with<reply_combined, SetOperation::kIntersection>},
    {CommandId::kSintercard, sintercard},
    {CommandId::kSinterstore, with<store_combined, SetOperation::kIntersection>},
    {CommandId::kSunion, with<reply_combined, SetOperation::kUnion>},
    {CommandId::kSunionstore, with<store_combined, SetOperation::kUnion>},
};

}  // namespace ringhold::handlers
