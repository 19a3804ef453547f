// ZUNION, ZINTER, ZDIFF, ZINTERCARD and the commands that store what they give.
#include "dataserver/store/types/zset/zset_algebra.h"

#include <vector>

#include "common/command/zset_options.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/repeated_keys.h"
#include "dataserver/commands/zset_arguments.h"
#include "dataserver/store/keyspace/keys_ahead.h"

namespace ringhold::handlers {

namespace {

using zsets::Source;

// Returns false after replying with an error.
bool find_sources(CommandContext& context, std::span<const std::string_view> keys,
                  std::vector<Source>& sources) {
  sources.reserve(keys.size());
  KeysAhead ahead{context.store, ArgumentKeys(keys)};
  for (const std::string_view key : keys) {
    ahead.step();
    const Place place = find(context, key, Use::kRead);
    const bool fits =
        !place || place.entry->type() == ValueType::kZset || place.entry->type() == ValueType::kSet;
    if (!fits) return fail(context, errors::kWrongType);
    sources.emplace_back(place.entry, context.store.member_seed(key));
  }
  const auto size_of = [&sources](std::size_t i) { return sources[i].size(); };
  return !refuse_repeated(context, keys, kRepeatedMembersMax, size_of);
}

void combine_zsets(CommandContext& context, ZsetOperation operation, ZsetTarget target) {
  const auto request = parse_zset_combination(context.args, operation, target, context.store.level());
  std::vector<Source> sources;
  // Redis reports a key of the wrong type before an invalid option.
  if (!request.keys.empty() && !find_sources(context, request.keys, sources)) return;
  if (reply_if_invalid(context, request)) return;
  for (std::size_t i = 0; i < request.weights.size(); ++i) sources[i].weight = request.weights[i];
  if (operation == ZsetOperation::kCount) {
    const auto count = zsets::count_common(std::move(sources), static_cast<std::size_t>(request.limit));
    return context.reply.integer(static_cast<std::int64_t>(count));
  }
  CommandRoom room(context);
  const auto combine = operation == ZsetOperation::kUnion ? zsets::unite : zsets::intersect;
  auto members = operation == ZsetOperation::kDifference
                     ? zsets::subtract(sources, room)
                     : combine(std::move(sources), request.aggregate, room);
  if (room.refuses()) return;
  if (target == ZsetTarget::kKey) return void(store_members(context, room, context.args[1], members));
  zsets::sort_by_score(members);
  ScoredMembersReply reply(context, members.size(), request.with_scores);
  for (const zsets::Member& member : members) reply(member.name, member.score);
}

}  // namespace

constinit const HandlerTable kZsetAlgebraHandlers = {
    {CommandId::kZdiff, with<combine_zsets, ZsetOperation::kDifference, ZsetTarget::kReply>},
    {CommandId::kZdiffstore, with<combine_zsets, ZsetOperation::kDifference, ZsetTarget::kKey>},
    {CommandId::kZinter, with<combine_zsets, ZsetOperation::kIntersection, ZsetTarget::kReply>},
    {CommandId::kZintercard, with<combine_zsets, ZsetOperation::kCount, ZsetTarget::kReply>},
    {CommandId::kZinterstore, with<combine_zsets, ZsetOperation::kIntersection, ZsetTarget::kKey>},
    {CommandId::kZunion, with<combine_zsets, ZsetOperation::kUnion, ZsetTarget::kReply>},
    {CommandId::kZunionstore, with<combine_zsets, ZsetOperation::kUnion, ZsetTarget::kKey>},
};

}  // namespace ringhold::handlers
