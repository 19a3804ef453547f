#include "transfer/export/key_tally.h"

#include <algorithm>

#include "dataserver/store/keyspace/entry.h"
#include "transfer/export/limits.h"

namespace ringhold::transfer {

std::size_t KeyTally::second_of(UnixMs time) const {
  return static_cast<std::size_t>((std::max(time, began_at_) - began_at_) / 1000);
}

void KeyTally::add(UnixMs end) {
  constexpr auto kSecondsMax =
      static_cast<std::size_t>(std::chrono::seconds(limits::kExportExpiryHorizon).count());
  ++all_;
  if (end == kNoDeadline) {
    ++without_end_;
  } else if (const std::size_t second = second_of(end); second < kSecondsMax) {
    if (second >= ends_.size()) ends_.resize(second + 1);
    ++ends_[second];
  }
}

std::uint64_t KeyTally::alive_at(UnixMs time) const {
  std::uint64_t alive = all_;
  for (std::size_t second = 0; second < ends_.size() && second <= second_of(time); ++second)
    alive -= ends_[second];
  return alive;
}

}  // namespace ringhold::transfer
