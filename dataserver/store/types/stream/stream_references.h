// Which entries of a stream its groups still need, and removals that heed the groups.
//
// The work is bounded by the number of IDs plus the size of the groups, never by their product.
#pragma once

#include <cstddef>
#include <set>

#include "dataserver/store/types/stream/streams.h"

namespace ringhold::streams {

using IdSet = std::set<StreamId>;

// Those of `ids` that some group has not read yet, or has not acknowledged.
IdSet still_needed(const StreamValue& stream, const IdSet& ids);
// Afterwards no group has these IDs pending.
void forget_pending(Stream& stream, const IdSet& ids);
// The same for the stream's first `count` entries.
void forget_first_pending(Stream& stream, std::size_t count);
// Removes those of the entries that exist, as XDEL does, and returns their IDs.
IdSet remove_entries(Stream& stream, IdSet ids);

struct CutRange {
  std::size_t among_first = 0;
  std::size_t count_max = 0;
};
// Removes the oldest entries that no group needs, and returns their number.
std::size_t cut_unneeded(Stream& stream, const CutRange& range);

}  // namespace ringhold::streams
