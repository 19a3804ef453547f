// ExistingKeys summarises the keys that a merging restore or import found to exist already. It counts all of
// these keys, and remembers the names of the largest.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/database.h"
#include "common/wire/codec.h"

namespace ringhold {

namespace limits {
// The number and the length of the remembered key names are limited, because every reply to LOAD STATUS
// includes the names for each job.
inline constexpr std::size_t kExistingKeysNamedMax = 100;
inline constexpr std::size_t kExistingKeyNameBytesMax = 256;
}  // namespace limits

class ExistingKeys {
 public:
  struct Key {
    Database database;
    std::string name;
    std::uint64_t bytes = 0;  // The size of the key's value in the source.
  };

  void add(Database database, std::string_view name, std::uint64_t bytes);
  void add(const ExistingKeys& other);

  std::uint64_t count(Database database) const;
  std::uint64_t count() const;
  // Returns the largest keys by descending size. The result does not depend on the order of the calls to
  // add().
  const std::vector<Key>& largest() const { return largest_; }

  void write(WireWriter& out) const;
  // Returns false if the bytes are malformed.
  bool read(WireReader& in);

 private:
  void keep_if_among_largest(Database database, std::string_view name, std::uint64_t bytes);

  std::map<Database, std::uint64_t> counts_;
  std::vector<Key> largest_;
};

}  // namespace ringhold
