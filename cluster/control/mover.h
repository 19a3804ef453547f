// Mover: decides the next step of a shard that hands over slots. README.md describes all steps of a move.
//
// A pure function of known facts, owned by the shard's leader (dataserver/migration/slot_migrator.h). It
// keeps no state that the next leader would need: that one finds a fence in the log and has it settled.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "cluster/topology/topology.h"

namespace ringhold::control {

struct MoveFacts {
  const Topology* topology = nullptr;  // the one in the shard's log; null: none
  Id128 shard;
  // The term in which this server leads with all of the log applied; 0 if it does not.
  std::uint64_t term = 0;
  // The fence in the log: these slots are being handed over, and not served.
  struct Fence {
    MoveAttempt attempt;
    TopologyVersion number;
  };
  std::optional<Fence> fence;
  // Whether the unsent rest of the current set is small enough to go behind a fence.
  bool is_little_left = false;
  bool authority_answers = false;
  bool archive_waits = false;  // an archive that follows lacks the entry by which the last slots have left
  SlotSet pinned;              // by a load: these units stay until it has ended
  std::function<std::uint64_t(std::uint32_t unit)> bytes_of;  // see slot.h
};

enum class MoveStep : std::uint8_t {
  kNone,
  kOpen,      // tell the target shard which slots will come
  kCopy,      // send it more keys
  kFence,     // stop serving the slots, by a log entry
  kEnd,       // the kCopy behind the fence that takes the rest, and says so
  kCommit,    // ask the authority to make the target the owner
  kTakeBack,  // ask the authority to settle the fence's hand-over, whatever its state
  kLeave,     // ask the authority to remove this shard, which has no slots any more
};

// Slots that are handed over together.
struct MoveSet {
  MoveAttempt attempt;
  TopologyVersion number;
  Id128 to;
  SlotSet slots;
  std::size_t givers = 1;  // the number of shards that hand slots to this target, including this one
  bool is_open = false;    // the target shard knows which slots will come
  bool is_whole = false;   // and has all keys
};

class Mover {
 public:
  // The next step. Call it again when that step is done, and whenever a fact has changed.
  MoveStep next(const MoveFacts& facts);
  // Whether the current set should still be moved.
  bool is_current(const MoveFacts& facts) const;
  // The current set; null if no slots are being moved.
  const MoveSet* set() const { return set_ ? &*set_ : nullptr; }
  // Reports that a step is done, or that the target shard does not know this attempt, which then starts
  // again.
  void on_taken(MoveStep step);
  void on_refused() { set_.reset(); }

 private:
  void choose(const MoveFacts& facts, const Shard& own);

  std::optional<MoveSet> set_;
  std::uint64_t attempts_ = 0;
};

}  // namespace ringhold::control
