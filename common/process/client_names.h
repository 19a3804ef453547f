// ClientNames: the keys and channels that one client watches, waits for or listens to, as far as INFO needs
// them to count the different ones of a process. A value, made for a snapshot of the client.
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
  // Bounds the work of INFO for each client and kind. Further names count as if no other client had them.
  static constexpr std::size_t kComparedMax = 64;

  struct Names {
    std::size_t count = 0;
    std::vector<std::uint64_t> checksums;  // of the first ones

    // False if there is no room for it.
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
