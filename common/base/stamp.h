// Stamp: identifies a write, so that a shard recognises it when it is sent again.
#pragma once

#include <cstdint>

#include "common/base/ids.h"

namespace ringhold {

// A command over several shards has a part for each. A shard that knows which stamps belong to one command
// executes it once for each slot, however the slots are divided among the parts
// (dataserver/replica/shared_stamps.h). The values stand in logs and messages.
enum class StampSharing : std::uint8_t {
  kNone = 0,
  kSame = 1,      // all parts bear this stamp, which the client has given
  kNumbered = 2,  // the parts have the sequence numbers from acknowledged_below on
  // The commands of a chain (cluster/upstream/README.md#chains). The leader alone
  // acts on these two values, so they never enter a log.
  kChainHead = 3,  // a read whose reply is kept if it is small
  kChained = 4,    // executed only if the shard has kept the reply of the sequence number before it
};

inline bool is_in_chain(StampSharing sharing) {
  return sharing >= StampSharing::kChainHead;
}

struct Stamp {
  std::uint64_t session = 0;             // the sender that numbers its writes; 0: there is no stamp
  std::uint64_t sequence = 0;            // ascending by one
  std::uint64_t acknowledged_below = 0;  // replies of earlier ones are no longer needed
  UnixMs deadline = 0;                   // in the shard's log time; the write must not be executed later
  StampSharing sharing = StampSharing::kNone;
  bool operator==(const Stamp&) const = default;
};

}  // namespace ringhold
