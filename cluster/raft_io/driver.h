// Driver: runs one replica's raft::Core and carries out its outputs.
//
//   streams ─▶ Transport ─▶┐                      ┌─▶ Transport ─▶ other replicas
//   the clock ────────────▶│                      ├─▶ LogStore (log and vote), ─▶ Persisted ─┐
//   propose(), read() ────▶├─▶ Core::step ─▶ out ─┼─▶ StateMachine::apply                   │
//   LogStore, snapshots ──▶┘         ▲            └─▶ SnapshotFiles                          │
//                                    └───────────────────────────────────────────────────────┘
//
// Life: start() reads the disk (it blocks), applies the entries that are known to be committed, and begins to
// take part. Destroying the driver is like a crash: no message is sent, pending work is dropped, and no
// callback follows.
//
// If the disk is damaged or has lost acknowledged entries, on_fault reports it; the replica no longer takes
// part, and the owner stops it.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/raft/core.h"
#include "cluster/raft_io/archive_access.h"
#include "cluster/raft_io/clock_watch.h"
#include "cluster/raft_io/consistency_check.h"
#include "cluster/raft_io/identity.h"
#include "cluster/raft_io/kept_history.h"
#include "cluster/raft_io/lag_watch.h"
#include "cluster/raft_io/log_store.h"
#include "cluster/raft_io/refill.h"
#include "cluster/raft_io/replay_budget.h"
#include "cluster/raft_io/snapshot_files.h"
#include "cluster/raft_io/state_machine.h"
#include "cluster/raft_io/transport.h"
#include "common/base/guard.h"
#include "common/base/memory_limits.h"
#include "common/reactor/pause_watch.h"
#include "common/reactor/wait_report.h"
#include "common/reactor/world.h"

namespace ringhold::raft_io {

// How reads are made linearizable.
enum class ReadMode : std::uint8_t {
  kLease,   // by the leader's lease, else as kQuorum
  kQuorum,  // asks a majority each time: makes no assumption about clocks
};

// Observes each step of the core. For tests.
class StepObserver {
 public:
  virtual ~StepObserver() = default;
  virtual void before_step(const raft::Core& core, const raft::Event& event) = 0;
  virtual void after_step(const raft::Core& core, const raft::Output& out) = 0;
};

struct DriverOptions {
  std::string directory;  // DATA_DIR/raft; made if it is missing
  std::string address;    // advertised: where others reach this replica
  ReadMode reads = ReadMode::kLease;
  raft::Timing timing;
  raft::Bounds bounds;
  LogOptions log;
  // A snapshot is taken when the log has grown by this since the last one, or by the size of that snapshot if
  // it is larger. For entries that take long to apply, see ReplayBudget.
  std::uint64_t snapshot_log_bytes = limits::kSnapshotLogBytes;
  // At most so much log is kept for archives: see StateMachine::archived_up_to.
  std::uint64_t archive_log_bytes_max = limits::kArchiveLogBytesMax;
  // When more committed entries than this wait for the state machine, it is told that they are urgent.
  std::size_t held_entries_bytes_max = kDefaultMemoryLimits.held_entries_bytes_max;
  // For how long the owner keeps points of the KeptHistory, whose list says so to its readers.
  std::chrono::milliseconds keep_time{0};
  // The free space and size of the disk. Without them, a full disk shows only when the log stalls.
  std::function<std::optional<DiskFacts>()> measure_disk;
  // For a new replica that creates its shard: the first members, including itself. Empty if it joins a shard.
  raft::Membership founders;
  ReleaseLevel level = kOwnLevel;    // what this replica supports, and tells others
  Identity identity;                 // of a new replica; otherwise it must match the one on disk
  StepObserver* observer = nullptr;  // outlives the driver
  ReplicaNotes* notes = nullptr;     // outlives the driver; may be null
};

// What became of a proposal.
enum class ProposalEnd : std::uint8_t {
  kApplied,   // committed and applied
  kRefused,   // not accepted, and never will be
  kReplaced,  // accepted, but replaced by another leader's entry: it had no effect
  kUnknown,   // accepted; whether it was committed can no longer be determined
};

// What comparing with the other replicas has shown: see ConsistencyCheck. Counted since the start.
struct Consistency {
  bool differs = false;
  std::uint64_t differences = 0;
  std::uint64_t refills = 0;
};

class DriverHandler {
 public:
  virtual ~DriverHandler() = default;
  // Role, leader, term or members may have changed, or a leader has applied all of its predecessors' log.
  virtual void on_change() = 0;
  virtual void on_fault(const std::string& why) = 0;
  // followers_are_far() has become false.
  virtual void on_followers_near() {}
};

class Driver final : public ArchiveAccess, private TransportHandler {
 public:
  Driver(const World& world, DriverOptions options, StateMachine& machine, DriverHandler& handler);
  ~Driver() override;
  Driver(const Driver&) = delete;
  Driver& operator=(const Driver&) = delete;

  // Reads the disk, which blocks. `done` is called in a later turn, once everything that was found is
  // durable. Errors name the file and say what to do; the driver cannot be used after one.
  void start(std::function<void(Result<void>)> done);

  // `done` is called once: during the call for kRefused, else later.
  using ProposalDone = std::function<void(ProposalEnd end, const std::string& why)>;
  void propose(raft::Payload payload, ProposalDone done);
  void propose(std::string payload, ProposalDone done) {
    propose(raft::make_payload(std::move(payload)), std::move(done));
  }
  // Whether the lease makes a read of the state machine linearizable. Precondition: `fresh_now` was read from
  // the clock after the request arrived.
  bool lease_holds(MonoTime fresh_now) const;
  // `done(true)`: a read of the state machine during this callback is linearizable: it sees every write that
  // was acknowledged before read() was called. `done(false)`: this replica does not lead. May be called at
  // once.
  void read(std::function<void(bool may)> done);
  // Starts the change and returns an empty text (Core::membership() shows when it is done), or returns why it
  // was refused.
  std::string change_membership(const raft::MembershipChange& change);
  std::string transfer(std::optional<raft::ReplicaId> to);
  // For a shard whose majority is lost for good: makes this replica, with its log as it is, the only member.
  // It leads after an election time-out. The others must never come back. Precondition: started.
  void force_new_group();
  // See raft::MayLead.
  void set_may_lead(bool may) { feed(raft::MayLead{may}); }
  // The wall clock at the beginning of this turn, or the median of the voters' clocks if this replica's is
  // far off.
  WallTime wall_time() const;
  std::chrono::milliseconds clock_ahead() const;  // of the median of the voters' clocks
  // Whether new proposals should wait for a follower: see LagWatch.
  bool followers_are_far() const { return lags_.is_far(); }
  // Bytes of the log after `match`: see LagWatch.
  std::uint64_t missing(raft::LogIndex match) const { return lags_.missing(match); }
  // The lowest release level of all members, including learners. Members that have not connected since this
  // process started count as the first release. Precondition: started.
  ReleaseLevel least_level() const;
  // Sets the level of the shard's log. Replicas that do not support it are refused from now on.
  void set_log_level(ReleaseLevel level);
  // Stops this replica with an error, which on_fault reports.
  void give_up(const std::string& why) { fault(why); }
  // Rebuilds the state machine from the newest snapshot and all later entries, because it no longer matches
  // the log. Until then this replica does not lead if another can. Precondition: not called from a callback.
  void rebuild_state();
  // Announces rebuild_state(), which follows soon: from now on this replica does not lead if another can. Can
  // be called at any time.
  void distrust_state();
  bool is_rebuilding() const { return is_state_lost_ || rebuilt_to_.has_value(); }
  // Whether it has led in this term without its state, and so must not serve before the next one.
  bool has_spoiled_term() const { return core_ && spoiled_term_ == core_->term(); }
  // See StateMachine::may_change.
  void resume();
  // Takes a snapshot now, unless one is being taken.
  void take_snapshot();
  // `done` is called, perhaps at once, when the newest snapshot contains all entries that are applied now, or
  // with the reason why there is none.
  using Saved = std::function<void(const Result<void>&)>;
  void take_snapshot(Saved done);
  // The state machine has spent this time on an entry before it was proposed. Applying that entry will cost
  // this replica nothing, but a start has to do the work again.
  void count_work_ahead(std::chrono::microseconds time) { replay_.spend(time); }
  // The next snapshot is due only after as many bytes as if one had been taken now. This works once between
  // two snapshots, so the log grows to twice its size at most.
  void postpone_snapshot();
  void end_postponement();
  // Whether the disk is full; or was too full for a snapshot, since the last call.
  bool take_lack_of_room() {
    return std::exchange(snapshot_lacked_room_, false) || log_lacks_room_ || is_disk_full();
  }
  // Call it several times a second: measures the disk, and tries to free one that is full.
  void look_after_room();
  // What the disks of a majority can still take. Leader only.
  raft::DiskRoom shard_room() const { return room_.of_shard; }
  // Whether few writes should be in progress, because a disk is full or nearly so.
  bool is_disk_tight() const {
    return shard_room() != raft::DiskRoom::kEnough || is_disk_full() || is_nearly_full(room_.disk);
  }
  KeptHistory& kept() { return kept_; }
  const KeptHistory& kept() const { return kept_; }
  Consistency consistency() const;
  // Whether a majority has another state than this replica, which is being refilled.
  bool is_outvoted() const { return refill_ != nullptr; }

  // Whether another replica has just said that it is busy, so that entries and reads may have to wait for it.
  bool has_busy_peer() const { return transport_ != nullptr && transport_->has_busy_peer(); }
  std::vector<Sighting> sightings() const {
    return transport_ != nullptr ? transport_->sightings() : std::vector<Sighting>();
  }

  // ArchiveAccess. Precondition: started.
  std::optional<raft::SnapshotMeta> pin_newest(const Id128& reader) override;
  void unpin(const Id128& reader) override { snapshots_.unpin({reader}); }
  void read_snapshot(const raft::SnapshotMeta& snapshot, std::uint64_t offset, std::size_t bytes_max,
                     std::function<void(raft::Payload)> done) override {
    snapshots_.read_chunk(snapshot, offset, bytes_max, std::move(done));
  }
  void read_applied(raft::Position after, std::size_t bytes_max, std::function<void(Entries)> done) override;

  // A peer stream whose first frame is a RaftHello.
  void accept(std::unique_ptr<Stream> stream);

  // Null before start() has succeeded.
  const raft::Core* core() const { return core_.get(); }
  const Identity& identity() const { return options_.identity; }
  std::string describe() const;  // one line for logs
  void report_waits(WaitReport& waits) const;
  bool faulty() const { return faulty_; }
  const LogStore& log_store() const { return *log_; }
  bool is_log_stalled() const { return log_stalled_; }

 private:
  struct Task {
    raft::Event event;
    ProposalDone done;  // of a Propose
  };
  struct Proposal {
    raft::Term term;
    ProposalDone done;
  };
  using Proposals = std::multimap<raft::LogIndex, Proposal>;
  struct Seen {
    raft::RoleName role = raft::RoleName::kFollower;
    raft::Term term;
    std::optional<raft::ReplicaId> leader;
    bool removed = false;
    bool leads_with_all = false;
    bool operator==(const Seen&) const = default;
  };
  struct Room {
    DiskFacts disk;
    std::uint64_t measured_at_bytes = 0;  // written to the log
    raft::DiskRoom own = raft::DiskRoom::kEnough;
    raft::DiskRoom of_shard = raft::DiskRoom::kEnough;
    std::vector<raft::DiskRoom> of_voters;  // scratch
    MonoTime free_again_at;
    bool has_lent = false;  // the spare segment is being halved for a snapshot
  };
  using Started = std::function<void(Result<void>)>;
  // The state of this machine's wall clock. kInDoubt: it differs from the only other known clock, and either
  // may be wrong.
  enum class ClockVerdict : std::uint8_t { kRight, kInDoubt, kWrong };

  // driver_start.cpp
  Result<void> open_directory();
  void open_log(const Started& done);
  void on_log_open(Result<raft::Recovered> recovered, const Started& done);
  void begin(raft::Recovered recovered);

  // driver.cpp
  void on_peer_lost(raft::ReplicaId peer) override { feed(raft::PeerLost{peer}); }
  void on_peer_clock(raft::ReplicaId peer, UnixMs wall, MonoTime at) override;
  std::optional<raft::Message> sign_of_life(raft::ReplicaId peer) const override;
  void feed(raft::Event event) { feed_task({std::move(event), nullptr}); }
  void feed_task(Task task);
  std::string ask(raft::Event event);
  void carry_out(raft::Output out, ProposalDone done);
  void apply(const std::vector<raft::Entry>& entries);
  void settle_proposals(const raft::Entry& entry);
  Proposals::iterator find_settled(const raft::Position& applied);
  void answer_reads(raft::Output& out);
  void answer_applied_reads();
  void arm_timer();
  void on_timer();
  void on_persisted(std::uint64_t number);
  void watch_disk();
  void note_disk();
  void note_changes();
  void note_lags();
  void renew_busy_signals();
  void update_peers();
  void fault(const std::string& why);
  void end_all();

  // driver_checks.cpp
  void on_message(raft::Message message) override;
  void begin_checks();
  void apply_to_machine(const raft::Entry& entry);
  void send_check(raft::ReplicaId to, const CheckBody& body);
  void serve_refill(raft::ReplicaId to, const RefillRequest& request);
  void begin_refill(std::vector<raft::ReplicaId> majority, raft::LogIndex last);
  void end_refill(bool is_refilled);

  // driver_room.cpp
  bool is_disk_full() const { return room_.own != raft::DiskRoom::kEnough; }
  void measure_room();
  void judge_shard_room();
  void add_room(raft::Message& message) const;
  void free_disk();
  raft::LogIndex recent_log_from() const;

  // driver_archive.cpp
  std::optional<raft::LogIndex> kept_for_archives() const;
  void drop_archived_log();

  // driver_snapshots.cpp
  void carry_out_snapshots(raft::Output& out);
  void give_snapshot(raft::ReplicaId to);
  void store(const raft::StoreChunk& chunk);
  void install(const raft::SnapshotMeta& snapshot);
  void abandon_state(const raft::SnapshotMeta& successor);
  void on_installed(const raft::SnapshotMeta& snapshot, const SnapshotFiles::Installed& outcome);
  void rebuild_more();
  void end_rebuild();
  void rebuild_with(const std::vector<raft::Entry>& entries);
  void say_whether_it_may_lead();
  void take_snapshot_if_due();
  void limit_replay();
  bool may_take_snapshot() const;
  void answer_savers(const Result<raft::SnapshotMeta>& saved);
  void on_saved(const Result<raft::SnapshotMeta>& saved);
  void compact(const raft::SnapshotMeta& snapshot);
  raft::LogIndex keep_log_from(const raft::SnapshotMeta& snapshot) const;
  // To spare a follower this snapshot: not if it fits into one message.
  static bool is_worth_keeping_log(const raft::SnapshotMeta& snapshot) {
    return snapshot.bytes > limits::snapshot_chunk_bytes;
  }
  raft::LogIndex kept_for_followers(const raft::SnapshotMeta& snapshot) const;
  // The growth of the log after which a snapshot is due.
  std::uint64_t log_bytes_due() const;

  World world_;
  DriverOptions options_;
  StateMachine& machine_;
  DriverHandler& handler_;
  IdentitySaver identity_saver_{world_.disk, options_.directory};
  SnapshotFiles snapshots_;
  KeptHistory kept_{world_, options_.directory, snapshots_, options_.keep_time};
  std::unique_ptr<LogStore> log_;
  std::unique_ptr<raft::Core> core_;
  std::unique_ptr<Transport> transport_;
  std::unique_ptr<Timer> timer_;
  std::deque<Task> tasks_;
  bool busy_ = false;  // a step is being carried out; new events wait in tasks_
  bool faulty_ = false;
  Seen seen_;
  raft::Membership peers_;
  ClockWatch clocks_;
  LagWatch lags_{options_.snapshot_log_bytes / limits::kNearFollowerShare};
  ClockVerdict clock_ = ClockVerdict::kRight;
  ReleaseLevel log_level_ = kFirstLevel;
  Proposals proposals_;
  raft::Term settled_term_;  // no proposals of earlier terms are left
  // Reads that wait for a heartbeat round, by number.
  std::map<std::uint64_t, std::function<void(bool)>> reads_;
  // Reads that wait until an entry is applied.
  std::multimap<raft::LogIndex, std::function<void(bool)>> reads_to_apply_;
  std::uint64_t next_read_ = 1;
  MonoTime timer_due_;
  MonoTime fired_at_;    // when the timer fired last: sockets have been read since
  MonoTime read_until_;  // the time up to which silence counts against other replicas
  PauseWatch pauses_{world_.clock};
  std::pair<raft::Term, std::optional<raft::ReplicaId>> signalled_;  // term and leader in the busy signals
  std::uint64_t asked_ = 0;                                          // the last request to the log
  std::uint64_t persisted_ = 0;
  std::optional<MonoTime>
      asked_disk_at_;  // since when an answer of the disk has been awaited: listening_time
  Room room_;
  bool log_stalled_ = false;
  bool log_lacks_room_ = false;
  bool snapshot_lacked_room_ = false;
  bool disk_hangs_ = false;
  bool disk_stalled_ = false;  // as the core was told
  std::string answer_;         // to what was asked by ask()
  bool installing_ = false;    // a received snapshot is replacing the state
  bool is_state_lost_ = false;
  std::optional<raft::Term> spoiled_term_;
  // Applied from the core's point of view, but not given to the state machine yet.
  std::vector<raft::Entry> held_;
  std::size_t held_bytes_ = 0;
  // The last entry in the state while it is rebuilt; nullopt: all applied entries.
  std::optional<raft::LogIndex> rebuilt_to_;
  std::uint64_t log_bytes_ = 0;                   // written since the last snapshot was begun
  std::optional<std::uint64_t> postponed_bytes_;  // that postpone_snapshot() has taken from it
  ReplayBudget replay_;
  MonoTime save_began_;
  std::vector<raft::ReplicaId> want_snapshot_;
  std::vector<std::pair<raft::LogIndex, Saved>> savers_;  // wait for a snapshot with that entry
  DigestHistory digests_;
  std::unique_ptr<ConsistencyCheck> check_;
  std::unique_ptr<Refill> refill_;  // null unless it is outvoted
  std::uint64_t refills_ = 0;
  Guard guard_;
};

}  // namespace ringhold::raft_io
