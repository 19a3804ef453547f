// LeaderZones: the value of --leader-zones, which lists the preferred zones for leaders, best first.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"

namespace ringhold {

class LeaderZones {
 public:
  static constexpr const char* kParameter = "leader-zones";
  // The list is sent in every pong, so it must be short. This limit still allows more zones than a shard has
  // replicas.
  static constexpr std::size_t kZonesMax = 16;
  // The rank of each zone that is not listed.
  static constexpr std::size_t kLastRank = kZonesMax;

  // Parses a comma-separated list of names. An empty text yields an empty list.
  static Result<LeaderZones> parse(std::string_view text);
  std::string text() const;

  const std::vector<std::string>& names() const { return names_; }
  bool empty() const { return names_.empty(); }
  // Returns the zone's position in the list, or kLastRank if it is not listed. The best zone has rank 0.
  std::size_t rank_of(std::string_view zone) const;
  bool operator==(const LeaderZones&) const = default;

 private:
  std::vector<std::string> names_;
};

// Returns true if `name` is a valid name for a zone or a machine.
bool is_zone_name(std::string_view name);

}  // namespace ringhold
