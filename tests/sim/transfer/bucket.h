// Bucket: the objects of an archive, in memory. It outlives the processes and worlds that use it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "tests/sim/world/sim_world.h"
#include "transfer/base/tasks.h"
#include "transfer/storage/object_store.h"

namespace ringhold::sim {

struct Bucket {
  explicit Bucket(std::uint64_t seed) : rng(seed, "bucket") {}

  // Each request takes time. One that fails, or whose sender is killed, may still have its effect.
  std::unique_ptr<transfer::ObjectStore> open(SimWorld& world, transfer::Tasks& tasks, std::string location);

  SimRng rng;
  std::map<std::string, std::string> objects;
  std::int64_t delay_us_max = 1000;
  std::uint64_t failures_percent = 0;
  std::function<void()> on_change;  // a put or a removal begins
};

}  // namespace ringhold::sim
