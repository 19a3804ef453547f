// StreamNodes: how Redis would divide a stream's entries into nodes, the units in which it trims with `~`.
//
// Ringhold stores no nodes. The first node is taken to begin with the first entry, so the result follows from the
// entries alone. It is Redis's result as long as entries have left the stream only in whole nodes.
#pragma once

#include <cstddef>

#include "dataserver/store/types/stream/items_by_id.h"
#include "dataserver/store/types/stream/stream_fields.h"

namespace ringhold {

// Every XADD to a capped stream asks for the first node, so this remembers how far that node has been measured. The
// owner must reset it when it removes an entry.
class StreamNodes {
 public:
  struct Trim {
    std::size_t count = 0;
    std::size_t node_entries_max = 0;
  };
  // Returns how many of the first `trim.count` entries fill whole nodes.
  std::size_t count_in_whole(const ItemsById& entries, const StreamSchemas& schemas, const Trim& trim);

 private:
  struct Node {
    std::size_t entries = 0;
    std::size_t bytes = 0;
  };
  // Adds entries to the node that begins with the entry at `first`, until it is full or the stream ends.
  static void fill(Node& node, std::size_t first, const ItemsById& entries, const StreamSchemas& schemas,
                   std::size_t entries_max);

  Node first_;
};

}  // namespace ringhold
