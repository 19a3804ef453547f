// ClientNames: the keys and channels that one client watches, blocks on or subscribes to. INFO uses these to
// count the distinct keys and channels of a process, so only counts and checksums are kept. It is a value
// type that is filled for a snapshot of the client.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "common/base/checksum.h"
#include "common/base/database.h"

namespace ringhold {

class ClientNames {
 public:
  enum Kind : std::uint8_t {
    kWatched,
    kAwaited,
    kAwaitedForGroup,
    kChannel,
    kPattern,
    kShardChannel,
    kKinds
  };
  // The number of names that are compared for each client and kind, which bounds the work of INFO. Further
  // names count as if no other client had them.
  static constexpr std::size_t kComparedMax = 64;

  struct Names {
    std::size_t count = 0;
    std::vector<std::uint64_t> checksums;  // The checksums of the first kComparedMax names.

    // Returns false if `checksums` is full.
    bool add(Database database, std::string_view name) {
      if (checksums.size() == kComparedMax) return false;
      checksums.push_back(checksum(name, database.number));
      return true;
    }
  };

  Names& operator[](Kind kind) { return names_[kind]; }
  const Names& operator[](Kind kind) const { return names_[kind]; }

 private:
  std::array<Names, kKinds> names_;
};

}  // namespace ringhold
