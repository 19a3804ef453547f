// Authority decides the next topology. It is active only on the leader of the shard that the current topology
// names as its authority, but every data server has this object.
//
// A durable shard decides through its log. A new topology is a log entry that is checked by compare-and-set,
// and it is published only after it has been committed. So two leaders that do not know of each other cannot
// commit different decisions. A cache with a backup file writes each decision to its journal first.
//
// A leader makes one change at a time, each based on the previous topology. Edits go first. All slot
// hand-overs that were requested in the meantime follow together, as one change.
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
  // The pause between two topologies that record slot hand-overs, once there have been a few within a second.
  // This limits them to ten per second.
  static constexpr std::chrono::milliseconds kSettlingPause{150};

  struct Hooks {
    // Writes a new cluster's first topology to the log. See Joiner::bootstrap_cluster(). Called only on a
    // durable shard.
    std::function<void(Topology topology, std::function<void(bool is_created)> done)> bootstrap_cluster;
    // Returns the lowest level of the connected proxies and servers.
    std::function<ReleaseLevel()> least_peer_level;
  };
  // `durable` points to the same object as `shard`, or is null on a cache.
  Authority(const World& world, LocalShard& shard, DurableShard* durable, Hooks hooks);

  // Carries out or refuses the request. Arriving slots are handled by SlotImporter instead. `done` gets the
  // answer, possibly before handle() returns. After kApplied or kConflict, the sender should be sent the
  // current topology.
  using Done = std::function<void(const EditResultMessage&)>;
  void handle(const EditMessage& message, const Done& done);
  // Returns true if this server decides the next topology.
  bool may_decide() const;
  // Returns true if this server's shard made the current topology, which follows `before`. The server then
  // has to send the topology to all connected processes.
  bool has_made_topology(const TopologyPtr& before) const;
  void report_waits(WaitReport& waits) const;

 private:
  using Reply = std::function<void(EditStatus status, const std::string& message)>;
  struct Edit {
    // The request. Its `servers` and `payload` are dangling views, so use `text` instead.
    EditMessage message;
    std::string text;  // A copy of the message's `servers` or `payload`.
    Reply reply;
  };

  control::Decider decider() const;
  bool leads_its_log() const;
  void decide_next();
  void decide_edit(Edit edit);
  void commit_or_answer(const control::Decision& decision, const Reply& reply);
  EditResultMessage describe_level(std::uint64_t request) const;
  void bootstrap(const Topology& topology, const Reply& reply);
  std::chrono::microseconds hand_over_delay() const;
  void settle_hand_overs();
  void commit(const Topology& next, const Reply& reply);
  void commit_by_log(const Topology& next, const Reply& reply);
  void report_when_stored(TopologyVersion version, const Reply& reply) const;

  World world_;
  LocalShard& shard_;
  DurableShard* const durable_;
  TopologyHolder& topology_;
  Hooks hooks_;
  std::deque<Edit> queued_edits_;  // The edits that are queued behind the change that is being committed.
  // The slot hand-overs that are queued behind the change that is being committed.
  std::vector<std::pair<HandOver, Reply>> queued_hand_overs_;
  std::unique_ptr<Timer> settle_timer_;  // Delays `queued_hand_overs_` if they are rate-limited.
  // When the last topologies with hand-overs were made, in ascending order.
  std::array<MonoTime, 4> recent_hand_over_times_{};
  bool is_deciding_ = false;
  bool has_decided_ = false;  // True if this server has made a decision since it started.
};

}  // namespace ringhold
