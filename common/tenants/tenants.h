// Value types for tenants, their settings and their databases. The encoded TenantTable is the first part of
// the topology's users. common/acl/README.md describes its format and invariants.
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

// Fails unless the name consists of 1 to 64 letters, digits, '.', '_' and '-'.
Result<void> check_tenant_name(std::string_view name);

// The settings that an operator chooses for a tenant. A limit of 0 means no limit.
struct TenantSettings {
  // The database numbers that the tenant's clients may select.
  std::bitset<kSelectableDatabases> numbers = 1;
  std::uint64_t memory = 0;  // The memory limit of each database, in bytes.
  EvictionPolicy eviction = EvictionPolicy::kNone;
  std::uint64_t rate = 0;     // The limit on commands per second at each process.
  std::uint64_t clients = 0;  // The limit on clients at each process.

  // Applies settings such as "memory=2gb". After an error, some of the settings may have been applied.
  Result<void> apply(std::span<const std::string_view> words);
  std::uint64_t memory_of_all() const { return memory * numbers.count(); }
  std::string text() const;
  bool operator==(const TenantSettings&) const = default;
};

struct Tenant {
  std::string name;
  TenantSettings settings;
  TenantId id = kNoTenant;  // kNoTenant until a cluster has assigned databases to the tenant.
  // The tenant's real databases, indexed by the numbers that its clients use. An unused number maps to
  // database 0. The tenant keeps its databases until it is dropped.
  std::array<Database, kSelectableDatabases> databases{};
  bool is_removed = false;  // True if the tenant was removed and only its keys remain.
  bool is_edited = false;   // True if a command has changed the tenant since a file was last applied.

  // Returns the tenant's database 0, which also holds its Pub/Sub channels.
  Database home() const { return databases.front(); }
  DatabaseSet all_databases() const;
  // Returns the number by which the tenant's clients know `database`, or nullopt if the tenant does not own
  // it.
  std::optional<int> number_of(Database database) const;
  // Returns the tenant's line in ACL TENANTS and in the users file.
  std::string text() const { return "tenant " + name + " " + settings.text(); }
  bool operator==(const Tenant&) const = default;
};

class TenantTable {
 public:
  // Returns all tenants sorted by name, including removed tenants.
  const std::vector<Tenant>& all() const { return tenants_; }
  // The next three functions return null if there is no such tenant.
  const Tenant* find(std::string_view name) const;
  const Tenant* find(TenantId id) const;
  const Tenant* owner(Database database) const {
    return owners_[database.number] == 0 ? nullptr : &tenants_[owners_[database.number] - 1U];
  }
  TenantId id_of(Database database) const {
    const Tenant* tenant = owner(database);
    return tenant != nullptr ? tenant->id : kNoTenant;
  }
  // Returns the database that holds the Pub/Sub channels for clients of `database`. This is database 0,
  // unless `database` is reserved for tenants.
  Database home_of(Database database) const;
  // Returns the number by which clients know `database`.
  int number_of(Database database) const;
  // Returns the databases that FLUSHALL clears for a client whose database 0 is `first`.
  DatabaseSet databases_of_flushall(Database first) const;
  // Returns the number of unsharded databases that need an owner in the topology.
  std::uint8_t databases_in_use() const;
  // Returns the databases whose keys a shard deletes when it switches from `before` to this table.
  DatabaseSet cleared_since(const TenantTable& before) const;

  // Adds or changes a tenant. A tenant that was removed but not dropped gets its keys back.
  void define(std::string_view name, const TenantSettings& settings, bool is_edit);
  // remove() keeps the tenant's keys, and drop() frees its databases. Both do nothing if there is no such
  // tenant.
  void remove(std::string_view name, bool is_edit);
  void drop(std::string_view name);
  // Fails if there are not enough databases for all tenants.
  Result<void> check() const;
  // Gives each tenant the databases that it lacks. `change` is the number of the current change.
  // Precondition: check() succeeds.
  void assign(std::uint64_t change);

  std::string encode() const;
  // Parses the table's lines at the front of `text`, and removes them from `text`. A setting of a later
  // release is ignored, and sets `is_partial`.
  static TenantTable take(std::string_view& text, bool& is_partial);
  static TenantTable of_users(std::string_view text);
  bool operator==(const TenantTable&) const = default;

 private:
  Tenant& entry(std::string_view name);
  Database take_free_database();
  bool decode_tenant(std::span<const std::string_view> words);
  void index_owners();

  std::vector<Tenant> tenants_;
  // For each database, 1 plus the index of its owner in tenants_, or 0 if it has no owner.
  std::array<std::uint8_t, kWholeDatabases + 1> owners_{};
  // For each database, the number of times that it was emptied.
  std::array<std::uint64_t, kWholeDatabases + 1> clear_counts_{};
};

}  // namespace ringhold
