// Ownership records which slots and unsharded databases this data server serves, and since which topology.
#pragma once

#include <array>
#include <string>

#include "cluster/topology/topology.h"
#include "common/tenants/tenants.h"

namespace ringhold {

class Ownership {
 public:
  // `named` is true if the server was started with --name. Until there is a topology, a named server serves
  // nothing, and an unnamed server serves everything.
  explicit Ownership(bool named);

  // Serves nothing until there is a topology, whether or not the server has a name.
  void wait_for_topology();
  // Serves everything, until there is a topology.
  void serve_alone();
  // Applies the newest known topology. `self` is this server's advertised address. Of the slots that the
  // topology assigns to this server, only the slots in `ready` are served. See Placement::update_ownership.
  void update(const Topology& topology, const Address& self, const SlotSet& ready = SlotSet().set());

  bool owns(Slot slot) const { return owned_[unit_of(slot)]; }
  // Returns true if a topology has assigned the slot to this server at some time since its start.
  bool has_owned(Slot slot) const { return ever_assigned_[unit_of(slot)]; }
  // Returns true if the topology assigns the slot to this server, but the slot is not ready yet. Clients must
  // then wait instead of being redirected.
  bool is_awaited(Slot slot) const { return awaited_[unit_of(slot)]; }
  // Returns the last topology version that changed this server's slots, or the tenant of one of its
  // databases.
  TopologyVersion changed_at() const { return changed_; }
  // Returns true if this server has owned the slot without interruption since topology `version`. Only then
  // may it execute a command that was routed by `version`. If the slot has left and returned, earlier
  // commands of the same client may have been refused in between, and must not be overtaken.
  bool owns_since(Slot slot, const TopologyVersion& version) const {
    // Nearly every sender knows the latest change, which avoids a look-up in since_ (256 KB).
    const std::uint16_t unit = unit_of(slot);
    return owned_[unit] && (latest_ <= version || since_[unit] <= version);
  }
  // Returns true if topology `version` assigns this server exactly the slots that it has now. Otherwise a
  // command on all keys that was routed by `version` could miss a slot, or count it twice.
  bool covers(TopologyVersion version) const { return changed_ <= version && version <= known_; }
  // Returns the tenants of the newest topology. The store may still have the tenants of an older topology.
  const TenantTable& tenants() const { return tenants_; }
  // Returns the number of slots that are served.
  std::uint32_t count() const { return count_; }
  // Returns true if the newest topology assigns all slots to one shard, which may be another one.
  bool has_one_owner() const { return has_one_owner_; }
  // Returns the shard's name in the topology, or an empty string if the topology does not list this server.
  const std::string& shard() const { return shard_; }

 private:
  SlotSet owned_;
  SlotSet awaited_;
  SlotSet ever_assigned_;
  TenantTable tenants_;
  std::array<TopologyVersion, kUnitCount> since_{};
  TopologyVersion latest_;   // The highest version in `since_`.
  TopologyVersion known_;    // The version of the newest topology.
  TopologyVersion changed_;  // See changed_at().
  std::uint32_t count_ = 0;
  bool has_one_owner_ = true;
  std::string shard_;
};

}  // namespace ringhold
