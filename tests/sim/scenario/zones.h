// Zones: places a cluster in three zones with --leader-zones east,west, parts them, and judges where the
// leaders are.
//
// Owned by the run, which calls it from outside of all loops; a call may let time pass.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/scenario/cluster.h"
#include "tests/sim/scenario/file_editor.h"

namespace ringhold::sim {

class Zones {
 public:
  // Each zone's number is its rank. These two have a proxy each.
  static constexpr std::size_t kEast = 0;
  static constexpr std::size_t kWest = 1;
  enum class Cut : std::uint8_t { kBothWays, kOutgoing, kIncoming };

  // Create it before the servers start.
  Zones(SimWorld& world, SimCluster& cluster, const FileEditor& editor, const Plan& plan);

  const SimProxy& proxy_in(std::size_t zone) const { return cluster_.proxies()[zone]; }
  const std::vector<SimProcess*>& processes_in(std::size_t zone) const { return processes_[zone]; }
  void add_distances();
  // Until Fabric::unstall_all.
  void cut_off(std::size_t zone, Cut cut);
  Cut draw_cut() { return static_cast<Cut>(rng_.below(3)); }
  // Cuts a zone off for a part of that time. The distances end with it, as all bad weather does.
  void disturb_for(std::chrono::milliseconds duration);

  // A violation unless each shard that lists a replica there is led from there within `bound`.
  void expect_leaders_in(std::size_t zone, std::chrono::seconds bound, std::string_view when);
  // The sum of the leaders' terms. Each transfer adds one.
  std::uint64_t terms() const;

 private:
  struct Leader {
    std::uint64_t term = 0;
    std::string zone;
  };
  // The newest one of each shard.
  std::map<std::string, Leader> leaders() const;
  bool are_led_from(std::string_view zone) const;

  SimWorld& world_;
  SimCluster& cluster_;
  const FileEditor& editor_;
  const Plan& plan_;
  SimRng rng_;
  std::array<std::vector<SimProcess*>, 3> processes_;  // by zone
};

}  // namespace ringhold::sim
