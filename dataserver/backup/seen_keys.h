// SeenKeys detects duplicate keys by comparing 74 bits of their hashes. It takes 10 to 14 bytes for each key.
//
// With a billion keys in a file, a false duplicate occurs once in 40,000 files.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "common/base/database.h"

namespace ringhold {

class SeenKeys {
 public:
  // A different seed produces different false duplicates.
  explicit SeenKeys(std::uint64_t seed) : seed_(seed) {}
  // Returns false if the key was added before.
  bool add(std::string_view key, Database database);

 private:
  // There are many small tables, so that growing one table never takes long.
  static constexpr std::size_t kTables = 1024;
  // The table uses open addressing with linear probing. A bucket with the value 0 is free.
  struct Table {
    std::vector<std::uint64_t> buckets;
    std::size_t used = 0;
  };
  static bool insert(std::vector<std::uint64_t>& buckets, std::uint64_t hash);

  std::uint64_t seed_;
  std::vector<Table> tables_{kTables};
};

}  // namespace ringhold
