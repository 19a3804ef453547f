// Housekeeping: a data server's periodic work on its keys: expiring and evicting them, and freeing dropped
// values. It is done in bounded slices, and all of it in the same loop turn where possible.
#pragma once

#include <memory>

#include "common/reactor/world.h"
#include "dataserver/shard/load_gauge.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

class Housekeeping {
 public:
  Housekeeping(const World& world, LocalShard& shard, const LoadGauge& load);
  // Call it every limits::kHousekeepingInterval.
  void tick();

 private:
  void expire();
  bool frees_gently() const;
  void free_memory();

  Clock& clock_;
  LocalShard& shard_;
  const LoadGauge& load_;
  // These run while there is more than one slice to do.
  std::unique_ptr<Timer> expiry_timer_;
  std::unique_ptr<Timer> free_timer_;
};

}  // namespace ringhold
