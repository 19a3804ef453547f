// CommandMonitor reports the commands that this leader accepts, and the calls that scripts make, to the
// clients that have sent MONITOR. There is one object per server.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "dataserver/dispatch/dispatcher.h"
#include "dataserver/pubsub/channel_registry.h"

namespace ringhold {

class CommandMonitor {
 public:
  CommandMonitor(const World& world, LocalShard& shard, ChannelRegistry& channels, Dispatcher& dispatcher);

 private:
  // Adds a line of MONITOR output for each client command that `call` contains.
  void report(const Call& call, std::string_view client);
  void add_line(std::span<const std::string_view> args, Database database, std::string_view client);
  // Adds a line for the monitors that subscribe under the database `home`. The line shows `number` as its
  // database.
  void add_line_for(Database home, int number, std::span<const std::string_view> args,
                    std::string_view client);
  // Sends the collected lines to the monitors that subscribe under the database `home`.
  void send(Database home);

  // The MONITOR output that has not been sent yet.
  struct Feed {
    std::string lines;  // The lines of the current event-loop turn, as RESP simple strings.
    // The number of lines that were dropped since the last line that was sent, because there was too much
    // output.
    std::uint64_t dropped_lines = 0;
  };

  World world_;
  const Store& store_;
  ChannelRegistry& channels_;
  // The pending output, keyed by the database under which the monitors subscribe (ChannelName::home).
  std::map<Database, Feed> feeds_;
  Guard guard_;
};

}  // namespace ringhold
