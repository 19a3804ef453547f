// LeaderZones: the value of --leader-zones, the zones in which leaders should be, the best first.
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
  // The list travels in every pong. It has room for more zones than a shard has replicas.
  static constexpr std::size_t kZonesMax = 16;
  // The rank of each zone that is not listed.
  static constexpr std::size_t kLastRank = kZonesMax;

  // Reads names with commas between them. An empty text is an empty list.
  static Result<LeaderZones> parse(std::string_view text);
  std::string text() const;

  const std::vector<std::string>& names() const { return names_; }
  bool empty() const { return names_.empty(); }
  // The best zone has rank 0.
  std::size_t rank_of(std::string_view zone) const;
  bool operator==(const LeaderZones&) const = default;

 private:
  std::vector<std::string> names_;
};

// Whether a zone or a machine may have this name.
bool is_zone_name(std::string_view name);

}  // namespace ringhold
