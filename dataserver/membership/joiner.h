// Joiner: makes a server with a data directory a replica of its shard. The leader's part is in
// member_keeper.h.
//
//   the directory says who it is ──────────────────────────────────────────────▶ goes on where it was
//   empty, no --name ─────────────────────────────────────────────────────────▶ founds a shard of one
//   empty, --name: waits for a topology that lists it ─┬─ which names it as its shard's founder ─▶ founds it
//                                                      └─ else joins: says so to the others, again and again,
//                                                         until it is a member
//
// Its id is durable before it is sent to other processes, and the founder of a shard never changes: so a
// replica whose directory was wiped counts as a new one, which can only join. Lives on the data server's
// loop, as long as the server.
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
#include "dataserver/node.h"

namespace ringhold {

class Joiner final : private ReplicaOwner, private PeerLinkHandler {
 public:
  explicit Joiner(Node& node);
  ~Joiner() override;

  // Reads the directory. `done` is called in a later turn, when the replica has started, or is waiting to
  // join a shard. Precondition: the server's own address is known.
  using Done = std::function<void(const Result<void>&)>;
  void start(const Done& done);
  // Call it when the topology has changed: it may assign this server to a shard.
  void enrol();
  // See Node::found_cluster.
  void found_cluster(Topology topology, std::function<void(bool is_founded)> done);
  // The replica at that address has asked this server to join its shard (MEMBER ADD).
  void on_invite(const std::string& address);
  MemberKeeper& members() { return members_; }
  // Every limits::kHousekeepingInterval.
  void tick();
  // Transfers the leadership, if possible, before this server stops. `done` is called once, perhaps at once.
  void hand_over(std::function<void()> done);

 private:
  // ReplicaOwner
  void on_messages(const std::vector<SentMessage>& messages) override { node_.messenger.send(messages); }
  void on_leadership() override;
  void on_topology(std::string_view encoded) override;
  void on_slots() override;
  UnixMs next_log_time() override { return node_.fresh_log_time(); }
  void on_replica_room() override;
  void on_replica_fault(const std::string& why) override;
  // PeerLinkHandler, for join_links_
  void on_link_pong(PeerLink& link, const PongMessage& pong) override;

  Result<void> open_directory();
  void settle(const Done& done);
  void end_start(const Done& done, const Result<void>& outcome);
  raft::Membership alone() const;
  void begin(const raft::Membership& founders, const Done& done);
  void write_topology();
  void write_founding();
  void connect_to_members();
  void ask_to_join();
  void watch_leader(MonoTime now);
  bool is_member() const;
  bool is_joining() const;
  bool has_joined() const;
  bool is_wanted() const;

  Node& node_;
  std::string directory_;
  std::unique_ptr<FileLock> lock_;
  raft_io::Identity identity_;
  MemberKeeper members_;
  std::unique_ptr<raft_io::IdentitySaver> saver_;
  bool is_settled_ = false;    // its id is on disk
  bool is_invited_ = false;    // or was started with --join, and is not a member yet
  MonoTime looks_again_at_{};  // when to look again at the members, or for a shard to join
  // See watch_leader; nullopt: there is a leader.
  std::optional<MonoTime> leaderless_since_;
  bool is_leaderless_logged_ = false;
  std::vector<std::unique_ptr<PeerLink>> join_links_;  // used while it asks to join
  TopologyVersion writing_;                            // the topology that is being written to the log
  bool led_ = false;
  // The first topology of a cluster, while it is being written to the log.
  struct Founding {
    Topology topology;
    std::function<void(bool is_founded)> done;
  };
  std::optional<Founding> founding_;
  std::function<void()> handed_over_;
  MonoTime hand_over_until_{};
  Guard guard_;
};

}  // namespace ringhold
