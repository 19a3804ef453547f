// KeyTally: counts the keys that an export has for one database by the second in which they expire, so that the
// final look knows how many must still exist. Its memory does not grow with the number of keys.
#pragma once

#include <cstdint>
#include <vector>

#include "common/base/ids.h"

namespace ringhold::transfer {

class KeyTally {
 public:
  KeyTally() = default;
  // All times are by the cluster's clock. No later call asks about a time before `now`.
  explicit KeyTally(UnixMs now) : began_at_(now) {}

  // Adds a key that expires at `end`, which may be kNoDeadline.
  void add(UnixMs end);

  std::uint64_t all() const { return all_; }
  std::uint64_t without_end() const { return without_end_; }
  // Returns the number of keys that have certainly not expired at `time`.
  std::uint64_t alive_at(UnixMs time) const;

 private:
  std::size_t second_of(UnixMs time) const;

  UnixMs began_at_ = 0;
  std::uint64_t all_ = 0;
  std::uint64_t without_end_ = 0;
  // The keys that expire in each second from began_at_ on, up to limits::kExportExpiryHorizon.
  std::vector<std::uint64_t> ends_;
};

}  // namespace ringhold::transfer
