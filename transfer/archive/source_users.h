// SourceUsers: the users and tenants of a backup. The shards may have had different topologies at the time of
// the backup, so this class combines them.
#pragma once

#include <array>
#include <string_view>

#include "cluster/topology/topology.h"
#include "common/tenants/tenants.h"

namespace ringhold::transfer {

class SourceUsers {
 public:
  // Adds a shard's topology. `units` are the slots and databases that are restored from that shard.
  void add(const TopologyPtr& topology, const SlotSet& units) {
    if (newest_topology_ == nullptr || newest_topology_->version < topology->version)
      newest_topology_ = topology;
    const TenantTable tenants = TenantTable::of_users(topology->users);
    DatabaseSet::for_tenants().for_each([&](Database database) {
      if (!units[unit_of(database)] || topology->version < version_by_database_[database.number]) return;
      version_by_database_[database.number] = topology->version;
      tenant_by_database_[database.number] = tenants.id_of(database);
    });
  }

  // Returns the users of the newest topology, in the format of acl::UserSet::encode.
  std::string_view text() const {
    return newest_topology_ != nullptr ? newest_topology_->users : std::string_view();
  }
  TenantTable tenants() const { return TenantTable::of_users(text()); }
  // False if the backup lacks `database`, or if the backed-up keys belong to the database's previous tenant.
  bool has_keys_of(const Tenant& tenant, Database database) const {
    return tenant_by_database_[database.number] == tenant.id;
  }

 private:
  TopologyPtr newest_topology_;
  // The tenant of each database, according to the shard from which the database is restored.
  std::array<TenantId, kWholeDatabases + 1> tenant_by_database_{};
  std::array<TopologyVersion, kWholeDatabases + 1> version_by_database_{};
};

}  // namespace ringhold::transfer
