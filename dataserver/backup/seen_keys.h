// SeenKeys: recognises a key that comes twice, by 74 bits of its hash. It takes 10 to 14 bytes for each key.
//
// Among a billion keys, two are mistaken for each other once in 40,000 files.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "common/base/database.h"

namespace ringhold {

class SeenKeys {
 public:
  // Another seed mistakes other keys for each other.
  explicit SeenKeys(std::uint64_t seed) : seed_(seed) {}
  // False if the key was added before.
  bool add(std::string_view key, Database database);

 private:
  // Many small tables, so that no growth takes long.
  static constexpr std::size_t kTables = 1024;
  // Open addressing with linear probing; 0 is a free bucket.
  struct Table {
    std::vector<std::uint64_t> buckets;
    std::size_t used = 0;
  };
  static bool insert(std::vector<std::uint64_t>& buckets, std::uint64_t hash);

  std::uint64_t seed_;
  std::vector<Table> tables_{kTables};
};

}  // namespace ringhold
