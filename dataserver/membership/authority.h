// Authority: decides the next topology, at the leader of the shard that the present one names as its
// authority. Every data server has this object, whether its shard is the authority or not.
//
// A durable shard decides through its log: a new topology is an entry, checked by compare-and-set, and is not
// published before it is committed. So two leaders that do not know of each other cannot commit different
// decisions. A leader makes one change at a time, based on the one before: edits first, then all hand-overs
// of slots that were requested meanwhile, together. A cache with a backup file writes each decision to its
// journal first.
//
// The rules are in cluster/control/decision.h.
#pragma once

#include <array>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cluster/control/decision.h"
#include "cluster/peer/messages.h"
#include "dataserver/shard/durable_shard.h"

namespace ringhold {

class Authority {
 public:
  struct Hooks {
    // See Joiner::bootstrap_cluster. Called at a durable shard only.
    std::function<void(Topology topology, std::function<void(bool is_created)> done)> bootstrap_cluster;
    // The name of a connected proxy or server that does not support that level; empty if all do.
    std::function<std::string(ReleaseLevel level)> older_caller;
  };
  // `durable` is `shard`, or null at a cache.
  Authority(const World& world, LocalShard& shard, DurableShard* durable, Hooks hooks);

  // Carries out the request, or refuses it; imports go to SlotImporter. `done` gets the answer, perhaps at
  // once. After kApplied and kConflict, the current topology is the one that the sender should see.
  using Done = std::function<void(const EditResultMessage&)>;
  void handle(const EditMessage& message, const Done& done);
  // Whether this server decides the next topology.
  bool may_decide() const;
  // Whether this server's shard has made the present topology, the one after `before`, and so has to send it
  // to all connected processes.
  bool has_made_topology(const TopologyPtr& before) const;
  void report_waits(WaitReport& waits) const;

 private:
  using Reply = std::function<void(EditStatus status, const std::string& message)>;
  struct Edit {
    EditMessage message;  // without its servers or payload
    std::string text;     // one of these
    Reply reply;
  };

  control::Decider decider() const;
  bool leads_its_log() const;
  void decide_next();
  void decide_edit(Edit edit);
  void decide_users(const Edit& edit);
  EditResultMessage support_of_users(std::uint64_t request) const;
  void bootstrap(const Topology& topology, const Reply& reply);
  std::chrono::microseconds until_settling() const;
  void settle_hand_overs();
  void commit(const Topology& next, const Reply& reply);
  void commit_by_log(const Topology& next, const Reply& reply);
  void report_whether_settled(TopologyVersion version, const Reply& reply) const;

  World world_;
  LocalShard& shard_;
  DurableShard* const durable_;
  TopologyHolder& topology_;
  Hooks hooks_;
  std::deque<Edit> edits_;                              // edits that wait for the current change
  std::vector<std::pair<HandOver, Reply>> hand_overs_;  // likewise
  std::unique_ptr<Timer> settle_timer_;                 // for hand_overs_
  std::array<MonoTime, 4> settled_at_{};  // when the last topologies with hand-overs were made, ascending
  bool is_deciding_ = false;
  bool has_decided_ = false;  // since its start
};

}  // namespace ringhold
