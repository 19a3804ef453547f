// Intersections, unions and differences of sets. All of it is pure; results are views of the sets.
// They are incomplete if `scratch` is spent.
// The sets must be ordered by one seed, as those of one slot or one whole database are.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "dataserver/store/memory/scratch.h"
#include "dataserver/store/types/set/set_members.h"

namespace ringhold::sets {

struct Result {
  std::vector<StringValue> members;  // all different
  // A set in which nothing but integers stood while it was made (see NewSet).
  bool may_be_integers = true;
};

// The members of the smallest set that are in all others, in its order; no more than `count_max` of them.
// Precondition: there is a set.
Result intersection(std::span<const SetMembers> sets, std::size_t count_max, Scratch& scratch);
// In hash order.
Result union_of(std::span<const SetMembers> sets, Scratch& scratch);
// The members of the first set that are in none of the others. `integers_max` is
// EncodingLimits::set_integers. Precondition: there is a set.
Result difference(std::span<const SetMembers> sets, std::size_t integers_max, Scratch& scratch);

}  // namespace ringhold::sets
