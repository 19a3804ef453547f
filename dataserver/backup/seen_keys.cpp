#include "dataserver/backup/seen_keys.h"

#include <xxhash.h>

#include <algorithm>
#include <utility>

namespace ringhold {

bool SeenKeys::add(std::string_view key, Database database) {
  // Do not mix the database into the seed. XXH3 only XORs the seed into a short key, so different keys would
  // get the same hash under neighbouring seeds.
  XXH128_hash_t hash = XXH3_128bits_withSeed(key.data(), key.size(), seed_);
  hash.low64 += database.number;
  hash.high64 += database.number;
  Table& table = tables_[hash.high64 % kTables];
  if (++table.used > table.buckets.size() * 7 / 8) {
    std::vector<std::uint64_t> larger(std::max<std::size_t>(8, table.buckets.size() * 3 / 2));
    for (const std::uint64_t old : table.buckets) {
      if (old != 0) insert(larger, old);
    }
    table.buckets = std::move(larger);
  }
  return insert(table.buckets, std::max<std::uint64_t>(hash.low64, 1));
}

bool SeenKeys::insert(std::vector<std::uint64_t>& buckets, std::uint64_t hash) {
  std::size_t at = hash % buckets.size();
  while (buckets[at] != 0 && buckets[at] != hash) at = at + 1 == buckets.size() ? 0 : at + 1;
  return std::exchange(buckets[at], hash) == 0;
}

}  // namespace ringhold
