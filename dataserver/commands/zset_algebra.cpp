// ZUNION, ZINTER, ZDIFF, ZINTERCARD and the commands that store what they give.
#include "dataserver/store/zset_algebra.h"

#include <vector>

#include "common/base/text.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/repeated_keys.h"
#include "dataserver/commands/zset_arguments.h"
#include "dataserver/store/keys_ahead.h"

namespace ringhold::handlers {

namespace {

using zsets::Aggregate;
using zsets::Source;

enum class ZsetOperation : std::uint8_t { kUnion, kIntersection, kDifference, kCount };

enum class ZsetTarget : std::uint8_t { kReply, kKey };

struct Request {
  ZsetOperation operation;
  bool stores = false;  // the destination stands before the number of keys
  std::vector<Source> sources = {};
  Aggregate aggregate = Aggregate::kSum;
  bool with_scores = false;
  std::int64_t limit = 0;

  bool combines_scores() const {
    return operation == ZsetOperation::kUnion || operation == ZsetOperation::kIntersection;
  }
};

// numkeys key [key ...]: what the keys hold. Returns the options behind them; empty after replying with an
// error.
std::optional<std::span<const std::string_view>> find_sources(CommandContext& context, Request& request) {
  const auto args = context.args.subspan(request.stores ? 2 : 1);
  const auto count = integer_argument(context, args[0]);
  if (!count) return std::nullopt;
  if (*count < 1) {
    return refuse(context,
                  "ERR at least 1 input key is needed for '" + to_lower(context.args[0]) + "' command");
  }
  const auto keys = static_cast<std::uint64_t>(*count);
  if (keys > args.size() - 1) return refuse(context, errors::kSyntax);
  KeysAhead ahead(context.store, ArgumentKeys(args.subspan(1, keys)));
  for (const std::string_view key : args.subspan(1, keys)) {
    ahead.step();
    const Place place = find(context, key, Use::kRead);
    const bool fits =
        !place || place.entry->type() == ValueType::kZset || place.entry->type() == ValueType::kSet;
    if (!fits) return refuse(context, errors::kWrongType);
    request.sources.emplace_back(place.entry, context.store.member_seed(key));
  }
  const auto size_of = [&request](std::size_t i) { return request.sources[i].size(); };
  if (refuse_repeated(context, args.subspan(1, keys), kRepeatedMembersMax, size_of)) return std::nullopt;
  return args.subspan(1 + keys);
}

bool take_weights(CommandContext& context, Request& request, std::span<const std::string_view> weights) {
  for (std::size_t i = 0; i < request.sources.size(); ++i) {
    const auto weight = score_argument(context, weights[i], "ERR weight value is not a float");
    if (!weight) return false;
    request.sources[i].weight = *weight;
  }
  return true;
}

bool take_aggregate(const CommandContext& context, Request& request, std::string_view word) {
  if (equals_ignore_case(word, "sum")) {
    request.aggregate = Aggregate::kSum;
  } else if (equals_ignore_case(word, "min")) {
    request.aggregate = Aggregate::kMin;
  } else if (equals_ignore_case(word, "max")) {
    request.aggregate = Aggregate::kMax;
  } else if (equals_ignore_case(word, "count") && takes_newest_options(context)) {
    request.aggregate = Aggregate::kCount;
  } else {
    return false;
  }
  return true;
}

// False after replying with an error.
bool take_options(CommandContext& context, Request& request, std::span<const std::string_view> options) {
  while (!options.empty()) {
    const std::string_view word = options[0];
    std::size_t taken = 1;
    if (request.combines_scores() && options.size() > request.sources.size() &&
        equals_ignore_case(word, "weights")) {
      if (!take_weights(context, request, options.subspan(1))) return false;
      taken += request.sources.size();
    } else if (request.combines_scores() && options.size() > 1 && equals_ignore_case(word, "aggregate")) {
      if (!take_aggregate(context, request, options[1])) return fail(context, errors::kSyntax);
      taken = 2;
    } else if (!request.stores && request.operation != ZsetOperation::kCount &&
               equals_ignore_case(word, "withscores")) {
      request.with_scores = true;
    } else if (request.operation == ZsetOperation::kCount && options.size() > 1 &&
               equals_ignore_case(word, "limit")) {
      const auto limit = bounded_argument(context, options[1], 0, "ERR LIMIT can't be negative");
      if (!limit) return false;
      request.limit = *limit;
      taken = 2;
    } else {
      return fail(context, errors::kSyntax);
    }
    options = options.subspan(taken);
  }
  return true;
}

std::vector<zsets::Member> compute(Request& request, Scratch& scratch) {
  switch (request.operation) {
    case ZsetOperation::kUnion:
      return zsets::unite(std::move(request.sources), request.aggregate, scratch);
    case ZsetOperation::kIntersection:
      return zsets::intersect(std::move(request.sources), request.aggregate, scratch);
    case ZsetOperation::kDifference:
    case ZsetOperation::kCount:
      break;
  }
  return zsets::subtract(request.sources, scratch);
}

void combine_zsets(CommandContext& context, ZsetOperation operation, ZsetTarget target) {
  Request request{.operation = operation, .stores = target == ZsetTarget::kKey};
  const auto options = find_sources(context, request);
  if (!options || !take_options(context, request, *options)) return;
  if (request.operation == ZsetOperation::kCount) {
    const auto limit = static_cast<std::size_t>(request.limit);
    const std::size_t count = zsets::count_common(std::move(request.sources), limit);
    return context.reply.integer(static_cast<std::int64_t>(count));
  }
  CommandRoom room(context);
  std::vector<zsets::Member> members = compute(request, room);
  if (room.refuses()) return;
  if (request.stores) return void(store_members(context, room, context.args[1], members));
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
