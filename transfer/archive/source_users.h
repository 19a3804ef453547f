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
    if (newest_ == nullptr || newest_->version < topology->version) newest_ = topology;
    const TenantTable tenants = TenantTable::of_users(topology->users);
    DatabaseSet::for_tenants().for_each([&](Database database) {
      if (!units[unit_of(database)] || topology->version < versions_[database.number]) return;
      versions_[database.number] = topology->version;
      owners_[database.number] = tenants.id_of(database);
    });
  }

  // Returns the users of the newest topology, in the format of acl::UserSet::encode.
  std::string_view text() const { return newest_ != nullptr ? newest_->users : std::string_view(); }
  TenantTable tenants() const { return TenantTable::of_users(text()); }
  // False if the backup lacks `database`, or if the backed-up keys belong to the database's previous tenant.
  bool has_keys_of(const Tenant& tenant, Database database) const {
    return owners_[database.number] == tenant.id;
  }

 private:
  TopologyPtr newest_;
  // The tenant of each database, according to the shard from which the database is restored.
  std::array<TenantId, kWholeDatabases + 1> owners_{};
  std::array<TopologyVersion, kWholeDatabases + 1> versions_{};
};

}  // namespace ringhold::transfer
