// Which slots and whole databases this data server serves, and since which topology.
#pragma once

#include <array>
#include <string>

#include "cluster/topology/topology.h"
#include "common/base/tenants.h"

namespace ringhold {

class Ownership {
 public:
  // `named`: the server was started with --name. Without a topology, a server with a name serves nothing, and
  // one without a name serves everything.
  explicit Ownership(bool named);

  // Serves nothing until there is a topology, named or not.
  void wait_for_topology();
  // Serves everything, until there is a topology.
  void serve_alone();
  // `topology` is the newest that is known, `self` this server's advertised address. Of the slots that it
  // gives to this server, only those in `ready` are served: see Placement::update_ownership.
  void update(const Topology& topology, const Address& self, const SlotSet& ready = SlotSet().set());

  bool owns(Slot slot) const { return owned_[unit_of(slot)]; }
  // Whether the slot belongs to this server by the topology but is not ready yet. Clients must wait rather
  // than go to another server.
  bool is_awaited(Slot slot) const { return awaited_[unit_of(slot)]; }
  // The last topology version that changed this server's slots, or the tenant that one is for.
  TopologyVersion changed_at() const { return changed_; }
  // Whether the slot has belonged to this server without interruption since topology `version`, so that a
  // command sent by that version can be executed. If the slot left and came back, it cannot: earlier commands
  // of the same client may have been refused in between, and must not be overtaken.
  bool owns_since(Slot slot, const TopologyVersion& version) const {
    // Nearly every sender knows the latest change, which avoids a look-up in since_ (256 KB).
    const std::uint16_t unit = unit_of(slot);
    return owned_[unit] && (latest_ <= version || since_[unit] <= version);
  }
  // Whether a command on all keys that was sent by `version` covers exactly the slots that this server has
  // now. Otherwise some slot could be missed, or counted twice.
  bool covers(TopologyVersion version) const { return changed_ <= version && version <= known_; }
  // By the newest topology. The store has those of the last one that it has applied.
  const TenantTable& tenants() const { return tenants_; }
  std::uint32_t count() const { return count_; }  // of slots
  // The shard's name in the topology; empty when it lists no such address.
  const std::string& shard() const { return shard_; }

 private:
  SlotSet owned_;
  SlotSet awaited_;
  TenantTable tenants_;
  std::array<TopologyVersion, kUnitCount> since_{};
  TopologyVersion latest_;   // the latest version in since_
  TopologyVersion known_;    // the newest
  TopologyVersion changed_;  // see changed_at
  std::uint32_t count_ = 0;
  std::string shard_;
};

}  // namespace ringhold
