#include "dataserver/store/types/zset/score_range.h"

namespace ringhold {

ScoreCut NameBound::cut_at(double score, bool is_before_name) const {
  if (kind == Kind::kLowest) return {score, ScoreCut::Side::kBeforeScore, {}};
  if (kind == Kind::kHighest) return {score, ScoreCut::Side::kAfterScore, {}};
  return {score, is_before_name ? ScoreCut::Side::kBeforeName : ScoreCut::Side::kAfterName, name};
}

bool NameRange::is_empty() const {
  using Kind = NameBound::Kind;
  if (min.kind == Kind::kHighest || max.kind == Kind::kLowest) return true;
  if (min.kind == Kind::kLowest || max.kind == Kind::kHighest) return false;
  if (min.name != max.name) return min.name > max.name;
  return min.kind == Kind::kExcluded || max.kind == Kind::kExcluded;
}

}  // namespace ringhold
