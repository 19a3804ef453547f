// Placement describes this server's place in its cluster: its address, the topology in use, and the slots
// that the server serves according to that topology and to the shard's state.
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

  // Returns the advertised address, which is known once the server listens.
  const Address& self() const { return self_; }
  void set_self(const Address& self) { self_ = self; }
  TopologyHolder& topology() { return topology_; }
  const TopologyHolder& topology() const { return topology_; }
  // Returns the record of which slots and unsharded databases this server serves.
  Ownership& ownership() { return ownership_; }
  const Ownership& ownership() const { return ownership_; }
  // Returns the shard's name in the topology, or the value of --name if the topology does not list the
  // server.
  const std::string& shard_name() const {
    return ownership_.shard().empty() ? options_.name : ownership_.shard();
  }
  // Returns true if the topology lists this server for a shard that it cannot serve. trouble() then returns
  // the reason (see control::trouble_of).
  bool is_misplaced() const { return !trouble_.empty(); }
  const std::string& trouble() const { return trouble_; }

  // Returns true if the database's keys are divided among shards by their slots.
  bool is_sharded(Database database) const { return topology_.current() != nullptr && !database.is_whole(); }
  // Returns true if this server serves all keys of the call. owned_since() also requires that the server has
  // served them ever since topology `version`.
  bool owns(const Call& call) const {
    return holds_for_all_slots(call, [this](Slot slot) { return ownership_.owns(slot); });
  }
  bool owned_since(const Call& call, const TopologyVersion& version) const {
    return holds_for_all_slots(call, [&](Slot slot) { return ownership_.owns_since(slot, version); });
  }

  // Returns the slots that accept no more commands, because the log entry that freezes them for their
  // hand-over to another shard is being written.
  const SlotSet& closed() const { return closed_slots_; }
  void close_slots(const SlotSet& slots);
  // Returns true while slots are being handed over. A write on all keys must wait then.
  bool is_handing_over() const { return has_closed_slots_ || moves_.fence(); }
  // A durable server that has just started does not know whether its slots were given to other shards while
  // it was down. This function returns false until the server has found out, or until limits::kNewsPatience
  // has passed. Commands on keys wait meanwhile.
  bool is_confirmed() const { return is_confirmed_; }
  void confirm();

  // Remembers the topology from a backup of the shard `own`. No slot is served until another process confirms
  // the topology or shows a newer one. The topology is ignored if it lists the shard at another address,
  // because a server started from a copied backup would lead a new proxy into the original's cluster.
  // Precondition: there is no topology yet.
  void remember(TopologyPtr remembered, const Id128& own);
  // Must be called when the topology has changed. Returns true if trouble() has changed.
  bool on_topology_changed(const control::Self& identity);
  // Must be called when the topology has changed. `before` is the previous topology, or null.
  void record_users(const TopologyPtr& before) {
    const Topology& now = *topology_.current();
    if (now.users != (before != nullptr ? std::string_view(before->users) : "")) users_since_ = now.version;
  }
  // Returns the version of the first topology in which this server has seen the current users.
  TopologyVersion users_since() const { return users_since_; }
  // Must be called when the slots that the shard's state serves have changed.
  void update_ownership();
  // Logs what the newest topology means for this server. The function is called periodically and not for each
  // topology, because replaying the log at startup applies all past topologies.
  void log_topology(const control::Self& identity);

 private:
  template <typename Predicate>
  static bool holds_for_all_slots(const Call& call, Predicate holds) {
    if (call.slot) return holds(*call.slot);
    return std::all_of(call.keys.begin(), call.keys.end(),
                       [&](std::uint32_t at) { return holds(slot_of(call.args[at], call.database)); });
  }

  const DataServerOptions& options_;
  // The state of the shard's slot migrations.
  const SlotMoves& moves_;
  const ShardObservers& observers_;
  Address self_;
  TopologyHolder topology_;
  // The reason why this server cannot serve the shard for which the topology lists it, or empty.
  std::string trouble_;
  TopologyVersion last_logged_version_;
  // The version of the first topology in which this server has seen the current users.
  TopologyVersion users_since_;
  // True if the server served all slots before it received a topology that has not been logged yet.
  bool was_standalone_ = false;
  bool is_confirmed_;
  bool has_closed_slots_ = false;
  SlotSet closed_slots_;
  Ownership ownership_;
};

}  // namespace ringhold
