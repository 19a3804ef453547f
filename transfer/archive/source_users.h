// SourceUsers: the users and tenants of a backup. Its shards may have had different topologies at that
// moment.
#pragma once

#include <array>
#include <string_view>

#include "cluster/topology/topology.h"
#include "common/base/tenants.h"

namespace ringhold::transfer {

class SourceUsers {
 public:
  // A shard's topology, and the units that are taken from that shard.
  void add(const TopologyPtr& topology, const SlotSet& units) {
    if (newest_ == nullptr || newest_->version < topology->version) newest_ = topology;
    const TenantTable tenants = TenantTable::of_users(topology->users);
    DatabaseSet::for_tenants().for_each([&](Database database) {
      if (!units[unit_of(database)] || topology->version < versions_[database.number]) return;
      versions_[database.number] = topology->version;
      owners_[database.number] = tenants.id_of(database);
    });
  }

  // acl::UserSet::encode, by the newest topology.
  std::string_view text() const { return newest_ != nullptr ? newest_->users : std::string_view(); }
  TenantTable tenants() const { return TenantTable::of_users(text()); }
  // False if the backup has nothing of the database, or keys of its previous owner.
  bool has_keys_of(const Tenant& tenant, Database database) const {
    return owners_[database.number] == tenant.id;
  }

 private:
  TopologyPtr newest_;
  // By database, as the shard says from which it is taken.
  std::array<TenantId, kWholeDatabases + 1> owners_{};
  std::array<TopologyVersion, kWholeDatabases + 1> versions_{};
};

}  // namespace ringhold::transfer
