// Sightings holds the new IP addresses of servers that are listed by host name, as reported by other replicas
// of their shards. This is needed because DNS servers keep returning the old address until their caches
// expire.
//
// There is one object per event loop, next to that loop's topology. All links of the loop share it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cluster/peer/messages.h"
#include "common/reactor/clock.h"

namespace ringhold {

class Sightings {
 public:
  void record(const std::vector<Sighting>& sightings, MonoTime now);
  // Returns an empty string if no IP address was reported within limits::kSightingTime.
  std::string ip_of(const Address& address, MonoTime now) const;

 private:
  struct Report {
    std::string ip;
    MonoTime reported_at{};
  };
  std::map<Address, Report> reports_;
};

}  // namespace ringhold
