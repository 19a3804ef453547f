// What a replica reports of the flushes that it can undo. Each time is 0 if there is no such flush.
#pragma once

#include <algorithm>

#include "common/base/ids.h"

namespace ringhold {

struct FlushFigures {
  UnixMs newest = 0;  // that has deleted keys, and can be undone
  UnixMs kept_until = 0;
  UnixMs given_up = 0;  // the newest that was no routine, and whose keys are gone before their time

  // For several replicas together.
  void add(const FlushFigures& other) {
    newest = std::max(newest, other.newest);
    kept_until = std::max(kept_until, other.kept_until);
    given_up = std::max(given_up, other.given_up);
  }
  bool operator==(const FlushFigures&) const = default;
};

}  // namespace ringhold
