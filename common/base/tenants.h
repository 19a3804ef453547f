// Tenants: their settings, and the databases that each has. Values. The table is the first part of the
// topology's users; common/acl/README.md has its format and invariants.
#pragma once

#include <array>
#include <bitset>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/database.h"
#include "common/base/eviction_policy.h"
#include "common/base/result.h"

namespace ringhold {

inline constexpr std::string_view kTenantsNeedCluster =
    "ERR tenants need a cluster, and this server is not part of one yet: start a proxy that lists it";

// 1 to 64 letters, digits and . _ -
Result<void> check_tenant_name(std::string_view name);

// What the operator chooses. A limit of 0 is none.
struct TenantSettings {
  std::bitset<kSelectableDatabases> numbers = 1;  // that its clients may select
  std::uint64_t memory = 0;                       // bytes of each database
  EvictionPolicy eviction = EvictionPolicy::kNone;
  std::uint64_t rate = 0;     // commands per second at each process
  std::uint64_t clients = 0;  // at each process

  // Takes words such as "memory=2gb". After an error, some of them have been applied.
  Result<void> apply(std::span<const std::string_view> words);
  std::uint64_t memory_of_all() const { return memory * numbers.count(); }
  std::string text() const;
  bool operator==(const TenantSettings&) const = default;
};

struct Tenant {
  std::string name;
  TenantSettings settings;
  TenantId id = kNoTenant;  // none until a cluster has given it databases
  // By the numbers that its clients know; database 0 where it has none. It keeps them until it is dropped.
  std::array<Database, kSelectableDatabases> databases{};
  bool is_removed = false;  // only its keys are left
  bool is_edited = false;   // by a command, since a file was last applied

  // Its database 0, which also has its channels.
  Database home() const { return databases.front(); }
  DatabaseSet all_databases() const;
  // Nullopt if the database is not one of its own.
  std::optional<int> number_of(Database database) const;
  // Its line in ACL TENANTS and in files.
  std::string text() const { return "tenant " + name + " " + settings.text(); }
  bool operator==(const Tenant&) const = default;
};

class TenantTable {
 public:
  // Ascending by name, with the removed ones.
  const std::vector<Tenant>& all() const { return tenants_; }
  // Each is null if there is none.
  const Tenant* find(std::string_view name) const;
  const Tenant* find(TenantId id) const;
  const Tenant* owner(Database database) const {
    return owners_[database.number] == 0 ? nullptr : &tenants_[owners_[database.number] - 1U];
  }
  TenantId id_of(Database database) const {
    const Tenant* tenant = owner(database);
    return tenant != nullptr ? tenant->id : kNoTenant;
  }
  // The database in which the clients of `database` have their channels: 0, unless it is for tenants.
  Database home_of(Database database) const;
  // The number by which its clients know it.
  int number_of(Database database) const;
  // What FLUSHALL clears for a client whose database 0 this is.
  DatabaseSet flushed_with(Database first) const;
  // The number of whole databases that need an owner in the topology.
  std::uint8_t databases_in_use() const;
  // The databases whose keys a shard deletes when it goes from `before` to this table.
  DatabaseSet cleared_since(const TenantTable& before) const;

  // Adds or changes a tenant. One that was removed gets its keys back.
  void define(std::string_view name, const TenantSettings& settings, bool is_edit);
  // Each does nothing if there is no such tenant.
  void remove(std::string_view name, bool is_edit);
  void drop(std::string_view name);
  // Whether there are enough databases for all.
  Result<void> check() const;
  // Gives each tenant the databases that it lacks. `change` numbers this change. Precondition: check().
  void assign(std::uint64_t change);

  std::string encode() const;
  // Reads the table's lines from the front of `text`, and removes them. A setting of a later release is
  // ignored, and sets `is_partial`.
  static TenantTable take(std::string_view& text, bool& is_partial);
  static TenantTable of_users(std::string_view text);
  bool operator==(const TenantTable&) const = default;

 private:
  Tenant& entry(std::string_view name);
  Database take_free_database();
  bool decode_tenant(std::span<const std::string_view> words);
  void index_owners();

  std::vector<Tenant> tenants_;
  std::array<std::uint8_t, kWholeDatabases + 1> owners_{};      // by database: 1 + its owner's place; 0: none
  std::array<std::uint64_t, kWholeDatabases + 1> clearings_{};  // by database: how often it was emptied
};

}  // namespace ringhold
