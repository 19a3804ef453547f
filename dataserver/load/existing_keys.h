// ExistingKeys: the keys of a merge's source that the target already has. It counts all, and names the
// largest.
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
// Each reply to LOAD STATUS has these names, for each job.
inline constexpr std::size_t kExistingKeysNamedMax = 100;
inline constexpr std::size_t kExistingKeyNameBytesMax = 256;
}  // namespace limits

class ExistingKeys {
 public:
  struct Key {
    Database database;
    std::string name;
    std::uint64_t bytes = 0;  // of its items in the source
  };

  void add(Database database, std::string_view name, std::uint64_t bytes);
  void add(const ExistingKeys& other);

  std::uint64_t count(Database database) const;
  std::uint64_t count() const;
  // The largest first. The result does not depend on the order in which they were added.
  const std::vector<Key>& largest() const { return largest_; }

  void write(WireWriter& out) const;
  // False if the bytes are malformed.
  bool read(WireReader& in);

 private:
  void rank(Database database, std::string_view name, std::uint64_t bytes);

  std::map<Database, std::uint64_t> counts_;
  std::vector<Key> largest_;
};

}  // namespace ringhold
