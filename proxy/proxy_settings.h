// ProxySettings knows what CONFIG GET shows at a proxy for the parameters that belong to the cluster. Each
// worker has one.
#pragma once

#include <string>

#include "cluster/topology/topology.h"
#include "common/process/server_commands.h"

namespace ringhold {

class ProxySettings {
 public:
  // `topology` may be null. `reported` has what the leaders have last reported, which counts where the value
  // comes from their flags.
  std::string get(const std::string& name, const Topology* topology, const StoreFigures& reported) const;
  // Records values that were given to the leaders alone, because a process of an earlier release runs.
  void record(const SettingValues& values);

 private:
  SettingValues of_leaders_;
};

// Returns true if a shard that was full may have room with the settings of `now`.
bool may_give_room(const Topology& before, const Topology& now);

}  // namespace ringhold
