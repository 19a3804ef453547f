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
  void end_start(const Done& done, const Result<void>& outcome);
  raft::Membership membership_of_self() const;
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
  MonoTime next_check_at_{};  // When tick() next checks the members, or looks for a shard to join.
  // Since when the shard has had no leader, or nullopt while it has one.
  std::optional<MonoTime> leaderless_since_;
  bool is_leaderless_logged_ = false;
  std::vector<std::unique_ptr<PeerLink>> join_links_;  // Used only while this server asks to join.
  TopologyVersion version_being_written_;  // The version of the topology that is being written to the log.
  // True if the topology in `version_being_written_` is not written after all, because it would delete keys.
  bool refuses_topology_ = false;
  bool was_leader_ = false;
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
