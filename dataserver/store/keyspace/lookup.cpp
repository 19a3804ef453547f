// The way from a key's bytes to its entry. Its steps stand in one source so that Store::find has them
// inlined. The store's rare paths are noinline, or a whole build would flatten them too.
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "common/base/same_bytes.h"
#include "dataserver/store/store.h"

namespace ringhold {

namespace {

// Apart, since it needs many more registers than a short key does.
[[gnu::noinline]] std::uint64_t hash_of_long(std::string_view key, std::uint64_t seed) {
  return XXH3_64bits_withSeed(key.data(), key.size(), seed);
}

}  // namespace

[[gnu::flatten]] HashOrder HashOrder::of(std::string_view key, std::uint64_t seed) {
  constexpr std::size_t kShortMax = 16;
  const std::uint64_t hash =
      key.size() <= kShortMax ? XXH3_64bits_withSeed(key.data(), key.size(), seed) : hash_of_long(key, seed);
  return {hash >> (64 - kBits)};
}

[[gnu::flatten]] EntryTable::Bucket* EntryTable::find(HashOrder order, std::string_view key) const {
  return table_.find(order.tag(), [key](const void* item) {
    return same_bytes(static_cast<const Entry*>(item)->key(), key);
  });
}

[[gnu::flatten]] Place Store::find(std::string_view key, UnixMs now, Use use) {
  return find(hash(key), now, use);
}

[[gnu::flatten]] Place Store::find(std::string_view key, UnixMs now, Use use, HashedKey& hashed) {
  hashed = hash(key);
  return find(hashed, now, use);
}

[[gnu::flatten]] Place Store::find_lazily(std::string_view key, UnixMs now, Use use, HashedKey& hashed,
                                          NamedFields fields) {
  hashed = hash(key);
  return look_up(hashed, now, use, &fields);
}

}  // namespace ringhold
