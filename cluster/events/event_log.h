// EventLog holds the events of one process: the events that it records itself, and those that it receives
// from peers. It lives on the data server's event loop, or on the proxy's control loop.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "cluster/events/event_set.h"
#include "common/reactor/world.h"

namespace ringhold::events {

class EventLog {
 public:
  explicit EventLog(const World& world) : world_(world) {}

  // Sets the name of this process, which becomes ClusterEvent::via.
  void set_name(std::string name) { name_ = std::move(name); }
  // Records an event, and fills in the fields that are unset. If an event without an id repeats frequently,
  // it only increments the count of an earlier event.
  void record(ClusterEvent event);
  // Adds events from another process or from a file.
  void merge(std::vector<ClusterEvent> events) { add(std::move(events), /*are_own=*/false); }
  // `on_change` is called from within record() and merge(), so it should do no more than start a timer.
  void observe(std::function<void()> on_change) { observers_.push_back(std::move(on_change)); }

  const EventSet& set() const { return set_; }
  EventCallers& callers() { return callers_; }

 private:
  // Returns the earlier event in which `event` should be counted as a repeat, or null.
  const ClusterEvent* fold_target(const ClusterEvent& event) const;
  void add(std::vector<ClusterEvent> events, bool are_own);

  World world_;
  std::string name_;
  EventSet set_;
  EventCallers callers_;
  std::vector<std::function<void()>> observers_;
};

}  // namespace ringhold::events
