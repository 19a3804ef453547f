// Placement: this server's place in its cluster: its address, the topology in use, and the slots that it
// serves by that topology and by the shard's state.
#pragma once

#include <algorithm>
#include <string>

#include "cluster/control/part.h"
#include "cluster/peer/topology_holder.h"
#include "dataserver/replica/slot_moves.h"
#include "dataserver/shard/call.h"
#include "dataserver/shard/options.h"
#include "dataserver/shard/ownership.h"
#include "dataserver/shard/shard_observer.h"

namespace ringhold {

class Placement {
 public:
  Placement(const DataServerOptions& options, const SlotMoves& moves, const ShardObservers& observers);

  // The advertised address; known once the server listens.
  const Address& self() const { return self_; }
  void set_self(const Address& self) { self_ = self; }
  TopologyHolder& topology() { return topology_; }
  const TopologyHolder& topology() const { return topology_; }
  Ownership& ownership() { return ownership_; }
  const Ownership& ownership() const { return ownership_; }
  // The shard's name in the topology, or else --name.
  const std::string& shard_name() const {
    return ownership_.shard().empty() ? options_.name : ownership_.shard();
  }
  // Whether the topology lists this server for a shard that it cannot serve, and why (control::trouble_of).
  bool is_misplaced() const { return !trouble_.empty(); }
  const std::string& trouble() const { return trouble_; }

  // Whether the database's keys are divided among shards by their slots.
  bool is_sharded(Database database) const { return topology_.current() != nullptr && !database.is_whole(); }
  // Whether this server serves all keys of the call: now, or ever since topology `version`.
  bool owns(const Call& call) const {
    return all_slots(call, [this](Slot slot) { return ownership_.owns(slot); });
  }
  bool owned_since(const Call& call, const TopologyVersion& version) const {
    return all_slots(call, [&](Slot slot) { return ownership_.owns_since(slot, version); });
  }

  // Slots that take no more commands, because a fence for them is on its way into the log.
  const SlotSet& closed() const { return closed_; }
  void close_slots(const SlotSet& slots);
  // Whether slots are being handed over now, so that a write on all keys must wait.
  bool is_handing_over() const { return is_any_closed_ || moves_.fence(); }
  // False from the start of a durable server until it knows that its slots were not given to others while it
  // was down, or has waited limits::kNewsPatience for that. Commands on keys wait meanwhile.
  bool is_confirmed() const { return is_confirmed_; }
  void confirm();

  // Takes the topology from a backup of the shard `own`. No slot is served until others confirm it or show a
  // newer one. It is not taken if it lists the shard elsewhere, because a copy of a backup would then lead a
  // new proxy into the cluster of the original. Precondition: there is no topology.
  void remember(TopologyPtr remembered, const Id128& own);
  // Call it when the topology has changed. True if trouble() has changed.
  bool on_topology_changed(const control::Self& identity);
  // Likewise. `before` is the previous one, or null.
  void record_users(const TopologyPtr& before) {
    const Topology& now = *topology_.current();
    if (now.users != (before != nullptr ? std::string_view(before->users) : "")) users_since_ = now.version;
  }
  // The first topology in which this server has seen the present users.
  TopologyVersion users_since() const { return users_since_; }
  // Call it when the slots that the shard's state serves have changed.
  void update_ownership();
  // Logs what the newest topology means for this server. It is called at intervals, because a log that is
  // read at the start has all past topologies.
  void log_topology(const control::Self& identity);

 private:
  template <typename Predicate>
  static bool all_slots(const Call& call, Predicate holds) {
    if (call.slot) return holds(*call.slot);
    return std::all_of(call.keys.begin(), call.keys.end(),
                       [&](std::uint32_t at) { return holds(slot_of(call.args[at], call.database)); });
  }

  const DataServerOptions& options_;
  const SlotMoves& moves_;
  const ShardObservers& observers_;
  Address self_;
  TopologyHolder topology_;
  std::string trouble_;
  TopologyVersion logged_;
  TopologyVersion users_since_;
  bool was_standalone_ = false;  // it served all slots before a topology that has not been logged yet
  bool is_confirmed_;
  bool is_any_closed_ = false;
  SlotSet closed_;
  Ownership ownership_;
};

}  // namespace ringhold
