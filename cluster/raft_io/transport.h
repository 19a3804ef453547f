// Transport: a replica's traffic with the other replicas of its shard.
//
// Owned by the replica, on its loop. Each replica opens two connections to every other one (Channel) for the
// messages that it sends, and receives messages on connections opened by the others. Messages may be lost at
// both ends, which Raft tolerates; the owner is told when it should probe a follower's log again. Messages
// wait only in streams, up to a limit, and are never sent twice.
//
// Replicas that are not in the list of peers get answers, too: one that was just added does not know the
// members yet, and one that was just removed may ask for votes. A RaftHello contains the sender's address,
// and this replica connects to it for as long as the sender considers this one a member. If a member has
// moved, the address from its RaftHello is tried first, because the list may be outdated.
//
// A replica that is listed by name may come back at another IP address while name servers still give the old
// one. So the others connect to where its connections come from, and tell each other of that.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/peer/messages.h"
#include "cluster/raft/messages.h"
#include "cluster/raft_io/incoming_link.h"
#include "cluster/raft_io/outgoing_link.h"
#include "cluster/raft_io/replica_notes.h"
#include "common/base/limits.h"
#include "common/reactor/world.h"

namespace ringhold::raft_io {

struct PeerAddress {
  raft::ReplicaId id;
  std::string address;  // HOST:PORT
};

struct TransportOptions {
  RaftIdentity identity;
  std::string address;  // where others reach this replica
  // Must exceed the core's largest entry, and its largest chunk of a snapshot, by at least 4 KiB.
  std::size_t frame_bytes_max = limits::kRaftFrameBytesMax;
  ReplicaNotes* notes = nullptr;  // outlives the transport; may be null
};

// The first three are called on the loop, from inside the transport's callbacks and never from inside send()
// or set_peers(). They may call those, and destroy the transport.
class TransportHandler {
 public:
  virtual ~TransportHandler() = default;
  // A message to this replica from another replica of the shard, whose identity was checked.
  virtual void on_message(raft::Message message) = 0;
  // Entries or snapshots that were sent to it may have been lost. Called when their connection breaks, and
  // when sending is possible again after messages were dropped.
  virtual void on_peer_lost(raft::ReplicaId peer) = 0;
  // Its wall clock showed `wall` at about the time `at`, within a few milliseconds.
  virtual void on_peer_clock(raft::ReplicaId /*peer*/, UnixMs /*wall*/, MonoTime /*at*/) {}
  // What it is sent while this replica is busy: see raft::Core::sign_of_life. May be asked at any time.
  virtual std::optional<raft::Message> sign_of_life(raft::ReplicaId /*peer*/) const { return std::nullopt; }
};

// For people and metrics.
struct PeerState {
  raft::ReplicaId id;
  std::string address;  // as listed, or as reported by the replica
  bool listed = false;
  std::array<bool, 2> up{};  // by Channel
  std::size_t unsent = 0;
  std::string reason;  // why one of them is not up
};
struct TransportFigures {
  std::uint64_t sent = 0;
  std::uint64_t received = 0;
  std::uint64_t dropped = 0;  // instead of being sent
};

class Transport final : private IncomingLinkHost, private OutgoingLinkHost {
 public:
  Transport(World world, TransportOptions options, TransportHandler& handler);
  // Can be destroyed at any time, also during a callback.
  ~Transport() override;

  // The shard's replicas; this one is ignored. Connects at once to changed addresses.
  void set_peers(const std::vector<PeerAddress>& peers);
  // Sends the message at the end of this loop turn, or drops it.
  void send(const raft::Message& message);
  // Call it when TransportHandler::sign_of_life has changed.
  void renew_busy_signals();
  // Whether a replica has said within limits::kBusyRemembered that it is busy.
  bool has_busy_peer() const;
  // Takes a connection of Protocol::kPeer whose first frame is a RaftHello, which may already be in its
  // input. May call the handler.
  void accept(std::unique_ptr<Stream> stream);
  // The level of the shard's log. Links with replicas that do not support it are refused.
  void set_log_level(ReleaseLevel level);
  // The release level that another replica last reported; the first level if it has not connected yet.
  ReleaseLevel level_of(raft::ReplicaId peer) const;

  // The members that have lately connected from a new IP address.
  std::vector<Sighting> sightings() const;

  // By id.
  std::vector<PeerState> peers() const;
  const TransportFigures& figures() const { return figures_; }
  std::size_t incoming() const { return incoming_.size(); }

 private:
  struct Peer {
    bool listed = false;
    std::string address;               // as listed
    std::string claimed;               // from its RaftHello
    std::string ip;                    // where it was last seen, if it is listed by name
    std::optional<MonoTime> moved_at;  // when that was news
    std::string note;                  // see ReplicaNotes
    std::array<std::unique_ptr<OutgoingLink>, 2> links;
  };

  RaftIdentity identity() const override { return options_.identity; }
  std::optional<raft::Message> sign_of_life(raft::ReplicaId peer) const override {
    return handler_.sign_of_life(peer);
  }
  std::string own_note() const override { return options_.notes != nullptr ? options_.notes->own : ""; }
  void on_note(raft::ReplicaId from, const std::string& note) override;
  void on_messages_lost(OutgoingLink& link) override;
  void on_clock(OutgoingLink& link, UnixMs wall, MonoTime at) override;
  void on_moved(const MovedReplica& replica) override;
  std::vector<MovedReplica> moved_replicas() const override;
  Result<void> admit(IncomingLink& link, const RaftHello& hello) override;
  void on_incoming_message(raft::Message message) override;
  void on_wanted_changed(IncomingLink& link) override;
  void on_refused(const std::string& who, const std::string& reason) override;
  void on_incoming_closed(IncomingLink& link) override;

  Peer& add(raft::ReplicaId id);
  void update_notes();
  void remove_if_forgotten(raft::ReplicaId id);
  void set_addresses(raft::ReplicaId id, Peer& peer);
  void note_claim(const RaftHello& hello);
  void note_ip(raft::ReplicaId id, const std::string& ip, bool is_reported);
  void offer_ip(raft::ReplicaId id, Peer& peer);
  bool has_moved_lately(const Peer& peer) const;
  bool is_connected(raft::ReplicaId id) const;
  bool is_wanted_by(raft::ReplicaId id) const;
  std::size_t non_members() const;
  void drop_predecessor(const IncomingLink& link);
  void retire_incoming(std::uint64_t number);
  template <typename Link>
  void retire(std::unique_ptr<Link> link);

  World world_;
  TransportOptions options_;
  TransportHandler& handler_;
  std::map<raft::ReplicaId, Peer> peers_;
  std::map<std::uint64_t, std::unique_ptr<IncomingLink>> incoming_;
  std::uint64_t next_incoming_ = 1;
  std::set<std::string> reported_refusals_;
  TransportFigures figures_;
};

}  // namespace ringhold::raft_io
