#include "dataserver/load/existing_keys.h"

#include <algorithm>
#include <utility>

namespace ringhold {

void ExistingKeys::add(Database database, std::string_view name, std::uint64_t bytes) {
  ++counts_[database];
  keep_if_among_largest(database, name, bytes);
}

void ExistingKeys::add(const ExistingKeys& other) {
  for (const auto& [database, keys] : other.counts_) counts_[database] += keys;
  for (const Key& key : other.largest_) keep_if_among_largest(key.database, key.name, key.bytes);
}

void ExistingKeys::keep_if_among_largest(Database database, std::string_view name, std::uint64_t bytes) {
  name = name.substr(0, limits::kExistingKeyNameBytesMax);
  const auto place = std::partition_point(largest_.begin(), largest_.end(), [&](const Key& key) {
    if (key.bytes != bytes) return key.bytes > bytes;
    return key.database != database ? key.database.number < database.number : key.name.compare(name) < 0;
  });
  if (place == largest_.end() && largest_.size() == limits::kExistingKeysNamedMax) return;
  largest_.insert(place, {database, std::string(name), bytes});
  if (largest_.size() > limits::kExistingKeysNamedMax) largest_.pop_back();
}

std::uint64_t ExistingKeys::count(Database database) const {
  const auto found = counts_.find(database);
  return found != counts_.end() ? found->second : 0;
}

std::uint64_t ExistingKeys::count() const {
  std::uint64_t sum = 0;
  for (const auto& [database, keys] : counts_) sum += keys;
  return sum;
}

void ExistingKeys::write(WireWriter& out) const {
  out.varint(counts_.size());
  for (const auto& [database, keys] : counts_) {
    out.u8(database.number);
    out.varint(keys);
  }
  out.varint(largest_.size());
  for (const Key& key : largest_) {
    out.u8(key.database.number);
    out.bytes(key.name);
    out.varint(key.bytes);
  }
}

bool ExistingKeys::read(WireReader& in) {
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const Database database{in.u8()};
    counts_[database] = in.varint();
  }
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const Database database{in.u8()};
    const std::string_view name = in.bytes();
    if (database.number > kWholeDatabases) return false;
    keep_if_among_largest(database, name, in.varint());
  }
  return in.ok();
}

}  // namespace ringhold
