// CommandMonitor: reports the commands that this leader accepts, and the calls of its scripts, to the clients
// that have sent MONITOR. One per server.
#pragma once

#include <string>
#include <string_view>

#include "dataserver/pubsub/channel_registry.h"

namespace ringhold {

class CommandMonitor {
 public:
  CommandMonitor(const World& world, LocalShard& shard, ChannelRegistry& channels);

  bool is_on() const { return is_on_; }
  // Precondition: is_on().
  void report(const Call& call, std::string_view client);

 private:
  void add_line(std::span<const std::string_view> args, Database database, std::string_view client);
  void send();

  World world_;
  ChannelRegistry& channels_;
  bool is_on_ = false;
  std::string lines_;  // of this turn, as simple strings
  std::uint64_t dropped_ = 0;
  Guard guard_;
};

}  // namespace ringhold
