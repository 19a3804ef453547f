// EventSet is the bounded set of events that a process knows. It is pure. Two sets that have received the
// same events are equal, regardless of order and duplicates.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "common/process/cluster_event.h"

namespace ringhold::events {

class EventSet {
 public:
  struct Entry {
    ClusterEvent event;
    std::string record;        // The result of encode_event().
    std::uint64_t change = 0;  // The value of changes() when this entry last changed.
    bool is_own = false;  // True if this process generated the event's id, and so may count repeats in it.
  };

  // Adds events. Long texts are shortened. Of two versions with the same id, the better version is kept. The
  // oldest events beyond the limits are dropped.
  void merge(std::vector<ClusterEvent> events, bool are_own = false);

  const std::map<std::uint64_t, Entry>& entries() const { return entries_; }
  // Returns the events ordered by the time of their last repeat.
  std::vector<const ClusterEvent*> newest_first() const;
  // Returns the newest event with this ClusterEvent::series, or null if there is none.
  const ClusterEvent* newest_of(std::uint64_t series) const;
  // Returns a counter that increases whenever an entry is added or replaced.
  std::uint64_t changes() const { return changes_; }
  // Returns a checksum that is the same for equal sets.
  std::uint64_t digest() const { return digest_; }

 private:
  void trim();

  std::map<std::uint64_t, Entry> entries_;  // Keyed by event id.
  std::uint64_t changes_ = 0;
  std::uint64_t digest_ = 0;
};

}  // namespace ringhold::events
