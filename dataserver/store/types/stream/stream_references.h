// Finds the entries of a stream that its consumer groups still need, and removes entries with regard to the
// groups.
//
// The work is proportional to the number of IDs plus the size of the groups, and never to their product.
#pragma once

#include <cstddef>
#include <set>

#include "dataserver/store/types/stream/streams.h"

namespace ringhold::streams {

using IdSet = std::set<StreamId>;

// Returns the IDs in `ids` that some group has not read or not acknowledged yet.
IdSet still_needed(const StreamValue& stream, const IdSet& ids);
// Removes these IDs from the pending entries of all groups.
void forget_pending(Stream& stream, const IdSet& ids);
// Like forget_pending(), for the stream's first `count` entries.
void forget_first_pending(Stream& stream, std::size_t count);
// Removes the entries with these IDs, as XDEL does. Returns the IDs of the entries that existed.
IdSet remove_entries(Stream& stream, IdSet ids);

struct CutRange {
  std::size_t among_first = 0;
  std::size_t count_max = 0;
};
// Removes the oldest entries that no group needs, and returns their number.
std::size_t cut_unneeded(Stream& stream, const CutRange& range);

}  // namespace ringhold::streams
