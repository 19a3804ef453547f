// Sightings: the new IP addresses of servers that are listed by name, as other replicas of their shards have
// reported them. Name servers go on giving the old address for as long as they cache it.
//
// One per loop, beside its topology; all links of the loop report to it and ask it.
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
  // Empty if none was reported within limits::kSightingTime.
  std::string ip_of(const Address& address, MonoTime now) const;

 private:
  struct Report {
    std::string ip;
    MonoTime at{};
  };
  std::map<Address, Report> reports_;
};

}  // namespace ringhold
