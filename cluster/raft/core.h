// Core: what one replica knows of Raft, as a function of what it is told.
//
//   step(now, event) -> Output {persist, send, apply, ...}
//
// No input or output, no clock, no callbacks, no randomness but its own from a seed: the same events give the
// same outputs. The shell (cluster/raft_io) carries the outputs out, in any order among `send`, `apply` and
// the rest, and `persist` requests one after the other in the order of their numbers; it reports each as
// Persisted. The core holds back messages that must not leave before something is durable, so the shell can
// send everything that it is given at once.
//
// The contract, the states and where each rule comes from: README.md beside this file.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "cluster/raft/election_backoff.h"
#include "cluster/raft/events.h"
#include "cluster/raft/freshness.h"
#include "cluster/raft/log.h"
#include "cluster/raft/membership.h"
#include "cluster/raft/messages.h"
#include "cluster/raft/progress.h"
#include "cluster/raft/random.h"
#include "cluster/raft/types.h"
#include "common/base/limits.h"
#include "common/base/result.h"
#include "common/reactor/clock.h"

namespace ringhold::raft {

using std::chrono::microseconds;

// Time-outs and intervals. Replicas of a shard may differ only by set_election_timeout().
struct Timing {
  microseconds heartbeat = std::chrono::milliseconds(50);
  // A follower campaigns when it has not heard from a leader for a random time between these two.
  microseconds election_min = std::chrono::milliseconds(300);
  microseconds election_max = std::chrono::milliseconds(600);
  // A replica that asks for more time (Heartbeat::silence) gets so much at most.
  microseconds silence_max = std::chrono::seconds(5);
  // The most that needless elections add to the time-outs: see ElectionBackoff.
  microseconds backoff_max{0};
  // A lease is shorter than election_min by this margin, which makes up for clocks that run at different
  // rates: 30 ms of 300 allow for 10%.
  microseconds drift_margin = std::chrono::milliseconds(30);

  // A machine that was paused together with its clocks may well be paused again, for instance by a nightly
  // snapshot. For this long after a pause, a replica on it does not rely on leases.
  microseconds no_lease_after_pause = std::chrono::hours(25);

  // Entries that are not acknowledged within this time are sent again. A shell whose transport reports lost
  // messages (PeerLost) should use a longer time, or it doubles the load of a network that is merely slow.
  microseconds resend = std::chrono::milliseconds(300);

  // Does not grow with set_election_timeout(): the other replicas may promise less than this one, also after
  // a restart.
  microseconds lease_max = microseconds::max();

  microseconds lease() const { return std::min(election_min - drift_margin, lease_max); }
  // Precondition: `timeout` is at least election_min.
  void set_election_timeout(microseconds timeout) {
    lease_max = lease();
    election_min = timeout;
    election_max = 2 * timeout;
  }
};

struct Bounds {
  std::size_t append_bytes = 256 * limits::kKiB;      // of entries in one message
  std::size_t in_flight_bytes = 4 * limits::kMiB;     // sent to one replica and not acknowledged
  std::size_t in_flight_messages = 256;               // likewise
  std::size_t uncommitted_bytes = 32 * limits::kMiB;  // not committed yet; then proposals are refused
  std::size_t memory_bytes = 32 * limits::kMiB;       // of applied entries kept in memory for slow replicas
  std::size_t unsynced_bytes = 32 * limits::kMiB;     // received and not durable; then appends are ignored
  std::size_t entry_bytes = limits::kMiB;             // of one proposal
  std::size_t chunk_bytes = limits::kMiB;             // of a snapshot in one message
  std::size_t window_chunks = 1;                      // of a snapshot, sent and not stored yet
  std::size_t reads = 16'384;                         // that wait for a round
  std::size_t held_messages = 4096;  // that wait for the disk; more are lost, as on a network
};

struct CoreOptions {
  ReplicaId self;
  std::uint64_t seed = 0;
  Timing timing;
  Bounds bounds;
};

// What a replica finds on its disk when it starts.
struct Recovered {
  Vote vote;
  Log log;  // with its snapshot, and all entries that are not known to be committed
  // The last entry that the state machine has already applied; at least the snapshot's.
  LogIndex applied;
  // A partly received snapshot, and how much of it is durable.
  struct Incoming {
    SnapshotMeta snapshot;
    std::uint64_t next_offset = 0;
  };
  std::optional<Incoming> incoming;
};

enum class RoleName : std::uint8_t { kFollower, kLearner, kPreCandidate, kCandidate, kLeader };
const char* role_name(RoleName role);

class Core {
 public:
  // `recovered` is empty for a new replica, except for the initial membership if it creates its shard;
  // without one, it waits to be contacted.
  Core(const CoreOptions& options, Recovered recovered, MonoTime now);

  // `now` never goes backwards.
  Output step(MonoTime now, Event event);

  // What the shell may send to `peer`, as often as it likes, while this replica is too busy to take steps. It
  // postpones elections, and promises nothing: no lease or read rests on it. Changes with term() and
  // leader().
  std::optional<Message> sign_of_life(ReplicaId peer) const;
  // The time at which the shell must send the next Tick.
  MonoTime next_deadline() const;
  // Whether a read can be served from the state machine at once. Preconditions: `fresh_now` was read from the
  // clock after the request arrived (the process may have been stopped in between), and the state machine has
  // applied everything that step() returned.
  bool lease_holds(MonoTime fresh_now) const;
  // Whether the last lease of this replica has run out, so that another may have been elected against its will.
  bool may_be_deposed(MonoTime fresh_now) const { return fresh_now >= last_lease_until_; }

  // --- what it knows ---
  RoleName role() const;
  bool is_leader() const { return role() == RoleName::kLeader; }
  bool may_lead() const { return may_lead_; }  // see MayLead
  ReplicaId self() const { return options_.self; }
  Term term() const { return vote_.term; }
  const Vote& vote() const { return vote_; }
  std::optional<ReplicaId> leader() const;  // as far as is known; may be this one
  // Whether it leads and has applied the first entry of its term. Then it has applied everything that earlier
  // leaders committed, and no other entry of theirs can still be committed.
  bool leads_with_all() const;
  LogIndex commit() const { return commit_; }
  LogIndex applied() const { return applied_; }
  LogIndex durable() const { return durable_; }
  const Log& log() const { return log_; }
  const Membership& membership() const { return log_.membership(); }
  // Whether the replica is a voter by a committed membership, which a change of leader cannot undo.
  bool is_settled_voter(ReplicaId id) const { return log_.membership_at(commit_).has_voter(id); }
  bool removed() const { return removed_; }  // it is no longer a member, and has stopped
  // Everything that was committed by this time is applied here; nullopt if that is not known.
  std::optional<MonoTime> shown_until() const { return freshness_.shown_until(applied_); }
  // The follower's progress, or null if there is no such replica. Leader only.
  const Progress* progress(ReplicaId peer) const;
  bool transferring() const;
  // By how much needless elections have lengthened the election time-out.
  microseconds election_backoff() const { return backoff_.extra(); }
  // The metadata of a snapshot that is taken of the state machine now.
  SnapshotMeta describe_applied(Id128 id, std::uint64_t bytes) const;

 private:
  struct Follower {
    std::optional<ReplicaId> leader;
  };
  // Asks whether it would win an election before it raises its term (pre-vote, 9.6).
  struct PreCandidate {
    std::map<ReplicaId, bool> votes;
  };
  struct Candidate {
    std::map<ReplicaId, bool> votes;  // its own counts once it is durable
  };
  struct SentRound {
    std::uint64_t round = 0;
    MonoTime at;
  };
  struct WaitingRead {
    std::uint64_t id = 0;
    LogIndex index;
    std::uint64_t round = 0;  // this one, or a later one, must have been answered by a majority
  };
  struct Transfer {
    ReplicaId to;
    MonoTime deadline;
    bool told = false;  // TimeoutNow has been sent
  };
  struct Leader {
    std::map<ReplicaId, Progress> peers;  // all others, including those whose removal is not applied yet
    LogIndex no_op;                       // the first entry of its term
    std::uint64_t round = 0;
    std::deque<SentRound> rounds;  // recent ones
    MonoTime heartbeat_at;         // when the next Tick is due; rounds for reads come in between
    MonoTime lease_until;
    MonoTime confirmed_at;          // a round was sent that a majority answered: nobody led a later term then
    bool lease_given_up = false;    // because of a transfer, another replica may be elected at any moment
    bool sent_timeout_now = false;  // a TimeoutNow was sent in this term, and may still arrive
    MonoTime hand_over_at;          // when to try again to hand over, if it should not lead
    int hand_overs = 0;             // attempts to hand over for that reason
    MonoTime elected_at;
    std::optional<Transfer> transfer;
    std::deque<WaitingRead> reads;
    std::deque<std::uint64_t> reads_before_no_op;
    std::size_t uncommitted_bytes = 0;

    // When the round was sent; nullopt if that is too long ago, or never happened.
    std::optional<MonoTime> find_round(std::uint64_t number) const;
  };
  using Role = std::variant<Follower, PreCandidate, Candidate, Leader>;

  // What a message has to wait for before it may be sent.
  enum class Until : std::uint8_t {
    kVoteIsDurable,  // its term, and a vote if it grants one
    kLogIsDurable,   // and all entries received so far
  };
  struct Held {
    std::uint64_t number = 0;
    Message message;
  };
  struct Outstanding {
    std::uint64_t number = 0;
    std::optional<Position> last;  // of the entries in it, unless they have been replaced since
    std::size_t bytes = 0;
  };

  // core.cpp: events, durability, applying
  void handle(Tick event);
  void handle(const Message& event);
  void handle(Persisted event);
  void handle(DiskStalled event);
  void handle(DiskWorks event);
  void handle(MayLead event);
  void handle(RenewTerm event);
  void handle(const Message& /*message*/, const CheckMessage& /*body*/) {}
  void receive(const Message& message);
  void say(ReplicaId to, MessageBody body);
  void say_when(Until until, ReplicaId to, MessageBody body);
  void append_to_log(Entry entry);
  void finish_step();
  void ask_disk();
  void release_held();
  void commit_to(LogIndex index);
  void apply_committed();
  void fault(std::string text);

  // core_election.cpp
  void handle(const Message& message, const VoteRequest& request);
  void handle(const Message& message, const VoteReply& reply);
  void handle(const Message& message, const TimeoutNow& order);
  bool is_voter() const;
  bool may_campaign() const;
  bool refuses_votes() const;
  bool is_member_at(LogIndex index) const { return log_.membership_at(index).find(self()) != nullptr; }
  bool is_removed(const Message& message, const VoteRequest& request) const;
  void grant(const Message& message, const VoteRequest& request);
  void ask_before_campaign();
  void campaign(bool transfer);
  void ask_for_votes(Term term, VoteRequest request);
  void count_votes(std::map<ReplicaId, bool>& votes, bool pre);
  void hand_over();
  void become_follower(Term term, std::optional<ReplicaId> leader);
  void become_leader();
  void step_down();
  void restart_election_timer();
  void judge_election(ReplicaId heard);

  // core_append.cpp: what a follower does with what its leader sends
  void handle(const Message& message, const AppendRequest& request);
  void handle(const Message& message, const Heartbeat& heartbeat);
  bool hear_leader(const Message& message);
  bool takes_entries() const;
  bool take_entries(const std::vector<Entry>& entries);
  void reject(ReplicaId leader, Position previous);

  // core_replication.cpp: what a leader sends
  void handle(Propose event);
  void handle(const PeerLost& event);
  void handle(LogRead event);
  void handle(const Message& message, const AppendReply& reply);
  void send_to_all();
  void send_entries(ReplicaId to, Progress& peer);
  void send_append(ReplicaId to, Progress& peer, std::vector<Entry> entries);
  void advance_commit();
  void accepted(ReplicaId from, Progress& peer, LogIndex match);
  void rejected(ReplicaId from, Progress& peer, const AppendReply& reply);
  void look_after_peers();

  // core_reads.cpp: heartbeats, lease, reads
  void handle(Read event);
  void handle(const Message& message, const HeartbeatReply& reply);
  void send_round();
  CommitNews news_for(const Progress& peer) const;
  void note_commit_news(const CommitNews& news);
  void compare_clocks(Progress& peer, const HeartbeatReply& reply);
  void update_lease();
  void answer_reads();
  void admit_reads();
  // Whether a majority of these voters had answered recently, as of that time.
  bool has_recent_quorum(const Membership& members, MonoTime as_of) const;

  // core_membership.cpp: members and transfers of leadership
  void handle(const ChangeMembership& event);
  void handle(const TransferLeadership& event);
  std::string why_no_change(const MembershipChange& change) const;
  void membership_in_force();
  void membership_applied(LogIndex index);
  void promote_if_caught_up(ReplicaId id, Progress& peer);
  void begin_transfer(ReplicaId to);
  void continue_transfer();
  std::optional<ReplicaId> best_successor() const;

  // core_snapshot.cpp
  void handle(const SnapshotReady& event);
  void handle(const SnapshotFailed& event);
  void handle(const ChunkRead& event);
  void handle(const Message& message, const SnapshotReply& reply);
  void handle(const Message& message, const SnapshotChunk& chunk);
  void handle(const ChunkStored& event);
  void handle(InstallProgress event);
  void handle(const SnapshotInstalled& event);
  void handle(const SnapshotUnusable& event);
  void handle(const Compacted& event);
  void begin_snapshot(ReplicaId to, Progress& peer);
  void ask_chunk(ReplicaId to, Progress& peer);
  void end_snapshot(ReplicaId to, Progress& peer);
  void give_up_snapshot(ReplicaId to, Progress& peer);
  void offer(ReplicaId to, SnapshotTransfer& transfer);
  void fill_window(ReplicaId to, SnapshotTransfer& transfer);
  void handle_while_busy(const SnapshotChunk& chunk);
  void store_next(Payload data);
  void install_incoming();
  void reply_snapshot(SnapshotReply reply);

  // The follower's progress, or null if there is no such replica, or if this one does not lead.
  Progress* peer_of(ReplicaId id);
  // The follower that sent this answer, or null if the answer does not belong to the term that this replica
  // leads. An answer from a later term makes this replica step down.
  Progress* hear_peer(const Message& message);
  Leader* leading() { return std::get_if<Leader>(&role_); }
  const Leader* leading() const { return std::get_if<Leader>(&role_); }

  CoreOptions options_;
  SplitMix random_;
  MonoTime now_;
  Vote vote_;
  Log log_;
  LogIndex commit_;
  LogIndex applied_;
  LogIndex durable_;
  Role role_ = Follower{};
  MonoTime election_deadline_;
  MonoTime refuse_votes_until_;
  microseconds leader_asks_{0};  // so much more time than those two give it: Heartbeat::silence
  ElectionBackoff backoff_{options_.timing.backoff_max};
  // The last other leader, unless it has handed over or its connection has ended.
  std::optional<ReplicaId> former_leader_;
  bool stalled_ = false;
  bool may_lead_ = true;
  int elections_waited_ = 0;  // election time-outs in a row without a leader
  bool removed_ = false;
  Freshness freshness_;
  MonoTime started_at_;
  MonoTime last_lease_until_;  // stays when it hands over or steps down
  MonoTime no_lease_until_;    // after its machine was paused: see Timing::no_lease_after_pause

  // Durability: see Persist.
  std::uint64_t last_number_ = 0;
  std::uint64_t persisted_ = 0;
  std::uint64_t vote_number_ = 0;  // of the last request with a vote
  std::uint64_t log_number_ = 0;   // of the last request with entries
  std::deque<Outstanding> outstanding_;
  std::deque<Held> held_;
  std::size_t unsynced_bytes_ = 0;

  // The snapshot that is being received.
  struct Incoming {
    SnapshotMeta snapshot;
    std::uint64_t next_offset = 0;
    bool storing = false;
    bool installing = false;
    std::vector<Payload> queued{};  // chunks that follow the one that is being stored
    std::uint64_t received = 0;     // while storing: where the last of them ends
    std::uint64_t loaded = 0;       // while installing: see InstallProgress
  };
  std::optional<Incoming> incoming_;

  // State of the current step.
  Output out_;
  bool vote_changed_ = false;
  std::vector<Entry> new_entries_;
  struct Spoken {
    Until until;
    Message message;
  };
  std::vector<Spoken> spoken_;
};

}  // namespace ringhold::raft
