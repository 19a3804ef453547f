// Joiner: makes a server with a data directory a replica of its shard. The leader's part is in
// member_keeper.h.
//
//   the directory has a log ──────────────────────────────────────────────────▶ continues with it
//   empty, no --name ─────────────────────────────────────────────────────────▶ creates a shard of one
//   empty, --name: waits for a topology that lists it ─┬─ as bootstrap replica ─▶ creates the shard
//                                                      └─ else asks the others to add it, until they do
//
// The replica's id is durable before it is sent to other processes, and a shard's bootstrap replica never
// changes. So a replica whose directory was wiped counts as a new one, which can only join.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/raft_io/identity.h"
#include "cluster/upstream/peer_link.h"
#include "common/base/guard.h"
#include "dataserver/membership/member_keeper.h"

namespace ringhold {

class Joiner final : public ShardObserver, private PeerLinkHandler {
 public:
  Joiner(const World& world, const DataServerOptions& options, DurableShard& shard);
  ~Joiner() override;

  // Reads the directory. `done` is called in a later turn, when the replica has started, or is waiting to
  // join a shard. Precondition: the server's own address is known.
  using Done = std::function<void(const Result<void>&)>;
  void start(const Done& done);
  // Call it when the topology has changed: it may assign this server to a shard.
  void follow_topology();
  // Writes the first topology of a cluster to its shard's log.
  void bootstrap_cluster(Topology topology, std::function<void(bool is_created)> done);
  // The replica at that address has asked this server to join its shard (MEMBER ADD).
  void on_invite(const std::string& address);
  MemberKeeper& members() { return members_; }
  // Why this replica cannot stand in for another one yet; empty if it can, or if no shard needs it.
  std::string why_not_caught_up() const;
  void report_waits(WaitReport& waits) const;
  // Every limits::kHousekeepingInterval.
  void tick();
  // Transfers the leadership, if possible, before this server stops. `done` is called once, perhaps at once.
  void transfer_leadership(std::function<void()> done);
  void on_election() override;

 private:
  // PeerLinkHandler, for join_links_
  void on_link_pong(PeerLink& link, const PongMessage& pong) override;

  Replica* replica() const { return shard_.replica(); }
  Result<void> open_directory();
  void on_identity_saved(const Done& done);
  void end_start(const Done& done, const Result<void>& outcome);
  raft::Membership only_self() const;
  void start_replica(const raft::Membership& initial, const Done& done = {});
  bool has_foreign_keys(const Topology& topology) const;
  bool may_get_foreign_keys(const Topology& topology) const;
  void write_topology();
  void write_first_topology();
  void connect_to_members();
  void ask_to_join();
  void watch_leader(MonoTime now);
  void watch_directory();
  bool is_member() const;
  bool is_joining() const;
  bool has_joined() const;
  bool is_wanted() const;

  World world_;
  const DataServerOptions& options_;
  DurableShard& shard_;
  Placement& placement_;
  std::string join_;  // --join, or the address of the last invitation
  std::string directory_;
  std::unique_ptr<FileLock> lock_;
  raft_io::Identity identity_;
  MemberKeeper members_;
  std::unique_ptr<raft_io::IdentitySaver> saver_;
  bool has_identity_ = false;  // the replica's id is on disk
  bool is_invited_ = false;    // or was started with --join, and is not a member yet
  MonoTime next_check_at_{};   // of the members, or for a shard to join
  // See watch_leader; nullopt: there is a leader.
  std::optional<MonoTime> leaderless_since_;
  bool is_leaderless_logged_ = false;
  std::vector<std::unique_ptr<PeerLink>> join_links_;  // used while it asks to join
  TopologyVersion writing_;                            // the topology that is being written to the log
  bool stays_outside_ = false;  // that topology would delete keys, so it is not written
  bool led_ = false;
  // The first topology of a cluster, while it is being written to the log.
  struct FirstTopology {
    Topology topology;
    std::function<void(bool is_created)> done;
  };
  std::optional<FirstTopology> first_topology_;
  std::function<void()> on_transferred_;
  MonoTime transfer_deadline_{};
  Guard guard_;
};

}  // namespace ringhold
