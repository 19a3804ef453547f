// Databases, as Redis numbers them.
//
// Database 0 is spread over all shards, slot by slot. Every other one is *whole*: all its keys live on one
// shard, so any command may combine them, and it moves as a whole.
#pragma once

#include <compare>
#include <cstdint>

namespace ringhold {

inline constexpr std::uint8_t kSelectableDatabases = 16;  // SELECT 0 to 15
// 1 to 15, and the one that clients of a proxy's second address (--one-redis) see as database 0.
inline constexpr std::uint8_t kSharedDatabases = 16;
// With those of tenants, 17 to 48. The slots of further ones would not fit into a Slot.
inline constexpr std::uint8_t kWholeDatabases = 48;
inline constexpr std::uint8_t kTenantDatabases = kWholeDatabases - kSharedDatabases;

// A tenant that is dropped and added again gets another one.
using TenantId = std::uint32_t;
inline constexpr TenantId kNoTenant = 0;

struct Database {
  std::uint8_t number = 0;
  auto operator<=>(const Database&) const = default;
  bool is_whole() const { return number != 0; }
  bool is_for_tenants() const { return number > kSharedDatabases; }
};

inline constexpr Database kOneRedis{16};

class DatabaseSet {
 public:
  DatabaseSet() = default;
  // Bit n stands for database n. Other bits are ignored.
  explicit DatabaseSet(std::uint64_t bits) : bits_(bits & kAllBits) {}
  static DatabaseSet all() { return DatabaseSet(kAllBits); }
  static DatabaseSet shared() { return DatabaseSet(kSharedBits); }
  static DatabaseSet for_tenants() { return DatabaseSet(~kSharedBits); }

  std::uint64_t bits() const { return bits_; }
  bool has(Database database) const { return (bits_ >> database.number & 1U) != 0; }
  bool any() const { return bits_ != 0; }
  bool meets(DatabaseSet other) const { return (bits_ & other.bits_) != 0; }
  DatabaseSet operator&(DatabaseSet other) const { return DatabaseSet(bits_ & other.bits_); }
  void remove(Database database) { bits_ &= ~(std::uint64_t{1} << database.number); }
  void add(Database database) { bits_ |= std::uint64_t{1} << database.number; }
  void add(DatabaseSet other) { bits_ |= other.bits_; }
  template <typename Visit>
  void for_each(Visit&& visit) const {
    for (std::uint8_t number = 0; bits_ >> number != 0; ++number) {
      if (has({number})) visit(Database{number});
    }
  }
  bool operator==(const DatabaseSet&) const = default;

 private:
  static constexpr std::uint64_t kAllBits = (std::uint64_t{2} << kWholeDatabases) - 1;
  static constexpr std::uint64_t kSharedBits = (std::uint64_t{2} << kSharedDatabases) - 1;
  std::uint64_t bits_ = 0;
};

// Figures about the keys of a database.
struct DatabaseFigures {
  Database database;
  std::uint64_t keys = 0;
  std::uint64_t expires = 0;  // keys with a deadline
  std::uint64_t bytes = 0;
  std::uint64_t timed_hashes = 0;  // hashes in which a field has a deadline
  bool operator==(const DatabaseFigures&) const = default;
};

}  // namespace ringhold
