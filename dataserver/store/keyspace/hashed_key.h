// A key with its slot and hash, and those of the keys that were read ahead, so that no key is hashed twice.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <span>
#include <string_view>

#include "common/base/database.h"
#include "common/base/ids.h"
#include "dataserver/store/keyspace/entry.h"

namespace ringhold {

// So many hide nearly all of the waiting for memory; more would push each other out of the fastest cache.
inline constexpr std::size_t kKeysAhead = 16;

// The bytes are the caller's.
struct HashedKey {
  std::string_view bytes;
  Slot slot;
  HashOrder order;
};

// Recognises keys by the address of their bytes, which must not change until clear(). It expects them in
// ascending order of address, as they stand in a client's input or a log entry; others are just not found.
class HashedKeys {
 public:
  // Precondition: there are fewer than kKeysAhead.
  void add(const HashedKey& key, Database database) {
    databases_[count_] = database;
    keys_[count_++] = key;
  }
  void clear() { count_ = next_ = 0; }
  std::span<const HashedKey> all() const { return {keys_.data(), count_}; }

  // Null if it is not known.
  const HashedKey* find(std::string_view key, Database database) const {
    for (; next_ < count_; ++next_) {
      const HashedKey& known = keys_[next_];
      if (known.bytes.data() == key.data())
        return known.bytes.size() == key.size() && databases_[next_] == database ? &known : nullptr;
      if (std::less<>()(key.data(), known.bytes.data())) break;
    }
    return nullptr;
  }

 private:
  std::size_t count_ = 0;
  mutable std::size_t next_ = 0;  // the keys before it have been passed
  std::array<Database, kKeysAhead> databases_;
  std::array<HashedKey, kKeysAhead> keys_;
};

// What a command that is about to be executed will probably look for. A wrong guess changes no result.
struct ComingKey {
  std::string_view key;  // empty: none
  Database database;
  // The two arguments after the key, of which one may be a member of its value.
  std::array<std::string_view, 2> rest;
};

}  // namespace ringhold
