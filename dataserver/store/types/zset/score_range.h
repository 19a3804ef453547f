// What ranges of a sorted set's members commands can ask for, besides ranks: by score, and by name.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "dataserver/store/types/zset/score_tree.h"

namespace ringhold {

struct ScoreRange {
  double min = 0;
  double max = 0;
  bool min_open = false;  // the bound itself is outside
  bool max_open = false;

  // The range holds the members between these two; none if they are in the wrong order.
  ScoreCut begin() const {
    return {min, min_open ? ScoreCut::Side::kAfterScore : ScoreCut::Side::kBeforeScore, {}};
  }
  ScoreCut end() const {
    return {max, max_open ? ScoreCut::Side::kBeforeScore : ScoreCut::Side::kAfterScore, {}};
  }
};

// One end of a range by name: a name, included or not, or the end of all names.
struct NameBound {
  enum class Kind : std::uint8_t { kLowest, kHighest, kIncluded, kExcluded };
  Kind kind = Kind::kLowest;
  std::string_view name;

  // As the lower and as the upper bound of a range, among members that all have `score`.
  ScoreCut begin_at(double score) const { return cut_at(score, kind == Kind::kIncluded); }
  ScoreCut end_at(double score) const { return cut_at(score, kind == Kind::kExcluded); }
  // Whether the name `other` is within that bound.
  bool admits_from(std::string_view other) const { return !begin_at(0).follows(0, other); }
  bool admits_to(std::string_view other) const { return end_at(0).follows(0, other); }

 private:
  ScoreCut cut_at(double score, bool is_before_name) const;
};

// Members by name make sense only where all have the same score: see ZsetView::name_range.
struct NameRange {
  NameBound min;
  NameBound max;
  // Whether it can hold no name at all.
  bool is_empty() const;
};

// Members by rank, or items of a list by index.
struct RankRange {
  // From `first` to `last`, both included, of which negative ones count from the end.
  static RankRange between(std::int64_t first, std::int64_t last, std::size_t members) {
    const auto size = static_cast<std::int64_t>(members);
    if (first < 0) first = std::max<std::int64_t>(0, size + first);
    if (last < 0) last += size;
    last = std::min(last, size - 1);
    if (first > last) return {};
    return {static_cast<std::size_t>(first), static_cast<std::size_t>(last - first + 1)};
  }

  std::size_t first = 0;
  std::size_t count = 0;
};

}  // namespace ringhold
