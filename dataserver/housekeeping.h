// Housekeeping: a data server's periodic work on its keys: expiring and evicting them, freeing dropped
// values, and compaction. It is done in bounded slices, and all of it in the same loop turn where possible.
#pragma once

#include <memory>

#include "common/reactor/world.h"
#include "dataserver/shard/load_gauge.h"
#include "dataserver/shard/local_shard.h"
#include "dataserver/store/memory/memory_reclaimer.h"

namespace ringhold {

class Housekeeping {
 public:
  Housekeeping(const World& world, LocalShard& shard, const LoadGauge& load, bool reclaims_memory);
  // Call it every limits::kHousekeepingInterval.
  void tick();
  // An expired key counts as a change, so a stopping cache would write its final backup again and again.
  void stop_expiry() { expires_keys_ = false; }
  void pause_expiry(bool pauses) { is_expiry_paused_ = pauses; }
  // See DataServer::relocate_blocks.
  void relocate_blocks(std::size_t steps);

 private:
  void expire();
  bool frees_gently() const;
  void free_memory();
  // A paused script is in the middle of a command, whose stack may point into the store.
  bool may_move_blocks() { return !shard_.work().is_busy(); }
  void reclaim_memory();
  void compact();

  Clock& clock_;
  LocalShard& shard_;
  const LoadGauge& load_;
  // These run while there is more than one slice to do.
  std::unique_ptr<Timer> expiry_timer_;
  std::unique_ptr<Timer> free_timer_;
  std::unique_ptr<Timer> compaction_timer_;  // null unless it reclaims memory
  MemoryReclaimer reclaimer_{shard_.store()};
  Compactor forced_compactor_{shard_.store(), {.moves_all = true, .trims = false}};
  bool expires_keys_ = true;
  bool is_expiry_paused_ = false;
};

}  // namespace ringhold
