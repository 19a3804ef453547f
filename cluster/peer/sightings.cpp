#include "cluster/peer/sightings.h"

#include "common/base/limits.h"

namespace ringhold {

void Sightings::record(const std::vector<Sighting>& sightings, MonoTime now) {
  for (const Sighting& sighting : sightings) {
    const Result<Address> address = parse_address(sighting.address);
    if (!address || Address{sighting.ip}.is_named()) continue;
    if (!reports_.contains(*address))
      std::erase_if(reports_, [now](const auto& item) {
        return now - item.second.reported_at > limits::kSightingTime;
      });
    reports_[*address] = {sighting.ip, now};
  }
}

std::string Sightings::ip_of(const Address& address, MonoTime now) const {
  const auto found = reports_.find(address);
  return found == reports_.end() || now - found->second.reported_at > limits::kSightingTime
             ? std::string()
             : found->second.ip;
}

}  // namespace ringhold
