// The statistics that a replica reports about flushes that can be undone. Each time is 0 if there is no such
// flush.
#pragma once

#include <algorithm>

#include "common/base/ids.h"

namespace ringhold {

struct FlushStats {
  UnixMs newest = 0;  // The time of the newest flush that deleted keys and can be undone.
  // The time until which that flush can be undone.
  UnixMs kept_until = 0;
  // The time of the newest flush, other than a routine one, whose kept data was deleted before its undo
  // period had ended.
  UnixMs given_up = 0;

  // Merges in the statistics of another replica.
  void add(const FlushStats& other) {
    newest = std::max(newest, other.newest);
    kept_until = std::max(kept_until, other.kept_until);
    given_up = std::max(given_up, other.given_up);
  }
  bool operator==(const FlushStats&) const = default;
};

}  // namespace ringhold
