#include "common/command/zset_options.h"

#include "common/base/old_levels.h"
#include "common/command/error_text.h"

namespace ringhold {

namespace {

void read_source_keys(OptionReader& in, std::string_view command, ZsetCombination& parsed) {
  const auto count = parse_int64(in.next());
  if (!count) return in.fail(errors::kNotInteger);
  if (*count < 1)
    return in.fail("ERR at least 1 input key is needed for '" + to_lower(command) + "' command");
  if (static_cast<std::size_t>(*count) > in.left()) return in.fail(errors::kSyntax);
  parsed.keys = in.next(static_cast<std::size_t>(*count));
}

void read_weights(OptionReader& in, ZsetCombination& parsed) {
  parsed.weights.resize(parsed.keys.size());
  for (double& weight : parsed.weights) {
    const auto given = parse_score(in.next());
    if (!given) return in.fail("ERR weight value is not a float");
    weight = *given;
  }
}

zsets::Aggregate read_aggregate(OptionReader& in) {
  if (in.take_keyword("min")) return zsets::Aggregate::kMin;
  if (in.take_keyword("max")) return zsets::Aggregate::kMax;
  if (in.take_keyword("count", 0, kLevelOfRedis88)) return zsets::Aggregate::kCount;
  if (!in.take_keyword("sum")) in.fail(errors::kSyntax);
  return zsets::Aggregate::kSum;
}

}  // namespace

ZsetCombination parse_zset_combination(std::span<const std::string_view> args, ZsetOperation operation,
                                       ZsetTarget target, ReleaseLevel level) {
  const bool counts = operation == ZsetOperation::kCount;
  const bool combines_scores = !counts && operation != ZsetOperation::kDifference;
  ZsetCombination parsed;
  OptionReader in(args.subspan(target == ZsetTarget::kKey ? 2 : 1), level, parsed);
  read_source_keys(in, args[0], parsed);
  while (in.has_more()) {
    if (combines_scores && in.take_keyword("weights", parsed.keys.size())) {
      read_weights(in, parsed);
    } else if (combines_scores && in.take_keyword("aggregate", 1)) {
      parsed.aggregate = read_aggregate(in);
    } else if (target == ZsetTarget::kReply && !counts && in.take_keyword("withscores")) {
      parsed.with_scores = true;
    } else if (counts && in.take_keyword("limit", 1)) {
      parsed.limit = parse_int64(in.next()).value_or(-1);
      if (parsed.limit < 0) in.fail("ERR LIMIT can't be negative");
    } else {
      in.fail(errors::kSyntax);
    }
  }
  return parsed;
}

// ZINTER has the same options as ZUNION.
void effects_of_aggregate(const CommandRow& row, std::span<const std::string_view> args, Effects& effects) {
  if (!has_keyword(args, "count")) return;
  const ZsetTarget target = row.is_write() ? ZsetTarget::kKey : ZsetTarget::kReply;
  effects.level =
      std::max(row.level, parse_zset_combination(args, ZsetOperation::kUnion, target, kOwnLevel).level);
}

}  // namespace ringhold
