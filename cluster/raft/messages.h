// The messages between replicas of a shard, as values; cluster/raft_io/message_codec.h has their encoding.
//
// Any message may be lost, duplicated, delayed or reordered. All carry the sender's term.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "cluster/raft/membership.h"
#include "cluster/raft/types.h"
#include "common/reactor/clock.h"

namespace ringhold::raft {

// RequestVote (3.4), and the same question asked before the term is raised (pre-vote, 9.6): then the
// message's term is the one that the sender would campaign in.
struct VoteRequest {
  bool pre = false;
  // Ordered by the leader, which gave up its lease: voters need not wait for the lease to end.
  bool transfer = false;
  Position last;  // of the sender's log
};
// Granted pre-votes carry the term that was asked for, all others the sender's own.
struct VoteReply {
  bool pre = false;
  bool granted = false;
  bool removed = false;  // the candidate's removal from the shard is committed
};

// AppendEntries (3.5). Without entries, it asks whether the logs agree at `previous`.
struct AppendRequest {
  Position previous;
  LogIndex commit;             // the leader's
  std::vector<Entry> entries;  // in order from previous.index + 1
};
struct AppendReply {
  bool accepted = false;
  LogIndex match;  // accepted: the log agrees with the leader's up to here, durably
  // If not accepted: the request's `previous`, and the last position at which the logs can agree.
  LogIndex previous;
  Position hint;
  DiskRoom room = DiskRoom::kEnough;  // set by the shell
};

// What the leader has committed, including entries that the receiver does not have yet. It tells the receiver
// how far behind it is (Freshness); the receiver commits nothing because of it.
struct CommitNews {
  LogIndex commit;
  // `commit` was up to date `age` before this message was sent, and the message was sent after the receiver's
  // clock had shown `heard`. nullopt: the leader does not know the receiver's clock yet.
  std::chrono::microseconds age{0};
  std::optional<MonoTime> heard;
};

// Sent by a leader at regular intervals, on a connection of its own, so that it never waits behind large
// messages.
struct Heartbeat {
  std::uint64_t round = 0;  // the leader knows when it sent each; 0: Core::sign_of_life
  LogIndex commit;          // at most what the receiver is known to have
  CommitNews news;
  // Followers wait so much longer than usual for the sender, while their connections to it last: see
  // ElectionBackoff.
  std::chrono::microseconds silence{0};
};
struct HeartbeatReply {
  std::uint64_t round = 0;
  std::optional<MonoTime> at;         // by the sender's clock; comes back as CommitNews::heard
  DiskRoom room = DiskRoom::kEnough;  // set by the shell
};

// Tells a follower to campaign at once (transfer of leadership, 3.10).
struct TimeoutNow {};

// Bytes [offset, offset + data.size()) of a snapshot (chapter 5). Without data it is an offer, which the
// follower answers with the offset to continue from.
struct SnapshotChunk {
  SnapshotMeta snapshot;
  std::uint64_t offset = 0;
  Payload data;  // null: none
};
struct SnapshotReply {
  Id128 snapshot;
  enum class Status : std::uint8_t {
    kGoOn = 0,       // from next_offset
    kInstalled = 1,  // or no longer needed; the log agrees with the leader's up to `match`
    kUnusable = 2,   // the received bytes are damaged; send another snapshot
  };
  Status status = Status::kGoOn;
  // Beyond the snapshot's size: the follower has all of it, and has loaded as many bytes as this is larger.
  std::uint64_t next_offset = 0;
  LogIndex match;
};

// Not Raft's: between the shells of two replicas, which compare their states. The core ignores it.
struct CheckMessage {
  Payload data;  // cluster/raft_io/check_messages.h
};

using MessageBody = std::variant<VoteRequest, VoteReply, AppendRequest, AppendReply, Heartbeat,
                                 HeartbeatReply, TimeoutNow, SnapshotChunk, SnapshotReply, CheckMessage>;

struct Message {
  ReplicaId from;
  ReplicaId to;
  Term term;
  MessageBody body;
};

}  // namespace ringhold::raft
