// Joiner makes a server with a data directory into a replica of its shard. The leader's side of joining is in
// member_keeper.h.
//
//   the directory has a log ──────────────────────────────────────────────────▶ continues with it
//   empty, no --name ─────────────────────────────────────────────────────────▶ creates a shard of one
//   empty, --name: waits for a topology that lists it ─┬─ as bootstrap replica ─▶ creates the shard
//                                                      └─ else asks the others to add it, until they do
//
// The replica's id is on disk before it is sent to other processes, and a shard's bootstrap replica never
// changes. So a replica whose directory was wiped gets a new id, and can only join the shard, never create it
// again.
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

  // Reads the data directory. `done` is called in a later callback, once the replica has started or is
  // waiting to join a shard. Precondition: the server's own address is known.
  using Done = std::function<void(const Result<void>&)>;
  void start(const Done& done);
  // Call this when the topology has changed. The new topology may assign this server to a shard.
  void apply_new_topology();
  // Writes the first topology of a cluster to this shard's log.
  void bootstrap_cluster(Topology topology, std::function<void(bool is_created)> done);
  // Called when the replica at `address` has asked this server to join its shard (MEMBER ADD).
  void on_invite(const std::string& address);
  MemberKeeper& members() { return members_; }
  // Returns why this replica could not take over from another replica yet. The result is empty if it could,
  // or if it belongs to no shard.
  std::string why_not_caught_up() const;
  void report_waits(WaitReport& waits) const;
  // Call this every limits::kHousekeepingInterval.
  void tick();
  // Tries to transfer the leadership before this server stops. `done` is called once, possibly immediately.
  void transfer_leadership(std::function<void()> done);
  void on_election() override;

 private:
  // Called by the links in `join_links_`.
  void on_link_pong(PeerLink& link, const PongMessage& pong) override;

  Replica* replica() const { return shard_.replica(); }
  Result<void> open_directory();
  void on_identity_saved(const Done& done);
  // Passes `outcome` to the callback of start(), in a later event-loop turn.
  void end_start(const Done& done, const Result<void>& outcome);
  // Returns a Raft membership in which this replica is the only voter.
  raft::Membership membership_of_self() const;
  void start_replica(const raft::Membership& initial, const Done& done = {});
  // Returns true if this shard has keys in slots that `topology` assigns to other shards.
  bool has_foreign_keys(const Topology& topology) const;
  // Returns true if writes that are not applied yet may create such keys.
  bool may_get_foreign_keys(const Topology& topology) const;
  void write_topology();
  void write_first_topology();
  void connect_to_members();
  void ask_to_join();
  // Logs a warning if the shard has had no leader for a long time.
  void warn_if_leaderless(MonoTime now);
  // Stops the server if its data directory has been deleted. The only replica of a shard refuses writes
  // instead.
  void check_directory_exists();
  // Returns true if the shard's Raft membership lists this replica at its current address.
  bool is_member() const;
  // Returns true if the log entry that adds this replica has arrived, but has not been applied yet.
  bool is_joining() const;
  // Returns true if this replica is a member, its entry has been applied, and it knows its leader.
  bool has_joined() const;
  bool should_rejoin() const;

  World world_;
  const DataServerOptions& options_;
  DurableShard& shard_;
  Placement& placement_;
  std::string join_address_;  // The value of --join, or the address of the last invitation.
  std::string directory_;
  std::unique_ptr<FileLock> directory_lock_;
  raft_io::Identity identity_;
  MemberKeeper members_;
  std::unique_ptr<raft_io::IdentitySaver> identity_saver_;
  bool has_identity_ = false;  // True once the replica's id is on disk.
  // True if this server was invited or started with --join, and has not joined yet.
  bool is_invited_ = false;
  // When tick() next does its work. It returns immediately before this time.
  MonoTime next_check_at_{};
  // When the shard lost its leader, or nullopt if the shard has a leader.
  std::optional<MonoTime> leaderless_since_;
  // True if the warning about the missing leader has been logged.
  bool is_leaderless_logged_ = false;
  // The links on which this server asks the shard's replicas to add it. Empty once it has joined.
  std::vector<std::unique_ptr<PeerLink>> join_links_;
  TopologyVersion version_being_written_;  // The version of the topology that is being written to the log.
  // True if this shard refuses to join the cluster, because applying the cluster's topology would delete
  // keys.
  bool refuses_topology_ = false;
  // True if this replica was the leader at the last on_election(). Used to log each change once.
  bool was_leader_ = false;
  // The first topology of a cluster, while it is being written to the log.
  struct FirstTopology {
    Topology topology;
    std::function<void(bool is_created)> done;
  };
  std::optional<FirstTopology> first_topology_;
  // The callback of transfer_leadership(), or null if no transfer is in progress.
  std::function<void()> on_leadership_transferred_;
  // When `on_leadership_transferred_` is called even if this replica is still the leader.
  MonoTime transfer_deadline_{};
  Guard guard_;
};

}  // namespace ringhold
