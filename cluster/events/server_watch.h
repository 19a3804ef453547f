// ServerWatch records an event when a data server is lost, and when it is back. It runs on a proxy's control
// loop.
//
// The events of one server alternate between lost and back, and the id of each event is derived from the
// previous event. So a proxy either finds that another proxy has recorded the change, or records it under the
// same id.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "cluster/events/event_log.h"
#include "common/reactor/address.h"

namespace ringhold::events {

class ServerWatch {
 public:
  // The state of the proxy's link to one server of the topology.
  struct Server {
    Address address;
    std::string_view shard;
    bool is_up = false;
    std::string_view why_down = {};
    MonoTime since{};  // When the server last answered or, if it is down, when it went down.
  };

  ServerWatch(const Clock& clock, EventLog& log) : clock_(clock), log_(log) {}

  // Called when the link has come up or has broken.
  void on_change(const Server& server);
  // Records changes that no proxy witnessed. Call this at regular intervals, with all servers.
  void review(std::span<const Server> servers);

 private:
  struct ServerState {
    // True if this proxy has reported the server as down since the link was last up.
    bool is_reported_down = false;
    // Set while the link is up, but the events say that the server is lost.
    std::optional<MonoTime> doubted_since;
  };

  void record(const Server& server);

  const Clock& clock_;
  EventLog& log_;
  std::map<Address, ServerState> server_states_;
};

}  // namespace ringhold::events
