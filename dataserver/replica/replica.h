// Replica: the store of a data server with a data directory, as one of the replicas of its shard.
//
//   commands ─▶ ProposalQueue ─▶ Driver (log, majority) ─▶ ReplicatedStore ─▶ CommandOutcomes ─▶ clients
//
// Only the leader proposes writes. Reads are served from the store directly if may_read() allows it. A read
// goes through the log like a write if its place among the writes matters: when an earlier write of the same
// client is not applied yet, and when a key has expired by the clock but not yet by the log.
//
// Owned by the data server, on its loop. Clients get the outcome of each command once (on_end), in a later
// callback than the one that submitted it; a client that is destroyed calls forget() first.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/peer/messages.h"
#include "cluster/raft_io/driver.h"
#include "common/base/check.h"
#include "common/base/guard.h"
#include "common/reactor/world.h"
#include "dataserver/replica/command_outcomes.h"
#include "dataserver/replica/entry_codec.h"
#include "dataserver/replica/flush_keeper.h"
#include "dataserver/replica/proposal_queue.h"
#include "dataserver/replica/replicated_store.h"
#include "dataserver/store/store.h"

namespace ringhold {

// Callbacks to the data server.
class ReplicaOwner {
 public:
  virtual ~ReplicaOwner() = default;
  // The leader may have changed.
  virtual void on_leadership() = 0;
  // The shard's log has a new topology.
  virtual void on_topology(std::string_view encoded) = 0;
  // SlotMoves::served() has changed. Called while an entry is being applied.
  virtual void on_slots() {}
  // The log time for an entry that is proposed now: see LogClock.
  virtual UnixMs next_log_time() = 0;
  // Commands that had to wait (must_wait) can be submitted now.
  virtual void on_replica_room() = 0;
  // Messages that were published by transactions and scripts of this replica's clients.
  virtual void on_messages(const std::vector<SentMessage>& /*messages*/) {}
  // A command has run ahead of the log. What is submitted during this call runs right behind it.
  virtual void on_ran_ahead() {}
  // The replica has stopped with an error; the process should end.
  virtual void on_replica_fault(const std::string& why) = 0;
};

struct ReplicaOptions {
  raft_io::DriverOptions driver;
  std::chrono::milliseconds deadline{2000};  // how long a client waits for a majority
  ScriptMeans scripts;
  FlushKeeper::DiskGauge disk = {};
};

class Replica final : private raft_io::DriverHandler, private ReplyTaker {
 public:
  // The store of `state` is empty, and hashes by the shard's seed (store_seed).
  Replica(const World& world, ShardState& state, ReplicaOptions options, ReplicaOwner& owner);
  ~Replica() override;

  // The hash seed of all replicas of a shard, which also determines random picks.
  static std::uint64_t store_seed(const Id128& shard);

  // See raft_io::Driver::start.
  void start(std::function<void(Result<void>)> done);
  const raft_io::Identity& identity() const { return driver_.identity(); }
  void accept(std::unique_ptr<Stream> stream) { driver_.accept(std::move(stream)); }

  // That of the command that is changing keys now, if this replica has proposed it.
  std::uint64_t noloop_client() const { return queue_.noloop_client(); }
  // Call it when the LongWork has ended.
  void on_idle();
  // Whether it leads, and commands may have to wait for another replica that is busy.
  bool awaits_busy_replica() const { return leads() && driver_.has_busy_peer(); }
  bool has_backlog() const { return queue_.has_backlog(); }
  // Call it every limits::kHousekeepingInterval: advances log time, and ends commands that have waited too
  // long.
  void tick();
  void report_waits(WaitReport& waits) const;

  // --- who leads ---
  bool leads() const { return queue_.leads(); }
  // Whether it leads, its store contains every write acknowledged by earlier leaders, and its log has at least
  // kOldestPeerLevel. Only then is the number of keys right, and only then may clients be served.
  bool leads_with_all() const { return has_inherited_all() && log_level() >= kOldestPeerLevel; }
  // Whether its state contains every write that was acknowledged more than raft::kReadsBehindMax ago.
  // `fresh_now` was read from the clock after the request had arrived.
  bool is_current(MonoTime fresh_now) const;
  // The leadership as reported to other processes. The term is never 0.
  LeaderMessage leadership() const;
  const raft::Core* core() const { return driver_.core(); }
  const raft_io::LogStore& log_store() const { return driver_.log_store(); }
  std::string change_membership(const raft::MembershipChange& change) {
    return driver_.change_membership(change);
  }
  std::string transfer(std::optional<raft::ReplicaId> to) { return driver_.transfer(to); }
  bool is_log_stalled() const { return driver_.is_log_stalled(); }
  bool is_disk_tight() const { return driver_.is_disk_tight(); }
  // The other replicas that have lately connected from a new IP address.
  std::vector<Sighting> sightings() const { return driver_.sightings(); }
  std::uint64_t missing(raft::LogIndex match) const { return driver_.missing(match); }
  void take_snapshot() {
    if (!driver_.is_outvoted()) driver_.take_snapshot();
  }
  // `done` is called, perhaps at once, when a snapshot on disk contains all writes that were acknowledged
  // before this call; on a follower without a leader, all that it has.
  void save(raft_io::Driver::Saved done);
  // For archivers: see raft_io::ArchiveAccess.
  raft_io::ArchiveAccess& archive_access() { return driver_; }
  // For `ringhold undo-flush`.
  const raft_io::KeptHistory& kept() const { return driver_.kept(); }
  void on_kept_file_read() { flushes_.on_read(); }
  FlushStats flush_figures() const { return flushes_.stats(); }
  raft_io::Consistency consistency() const { return driver_.consistency(); }
  void force_new_group() { driver_.force_new_group(); }
  BackupState snapshot_figures() const { return state_.snapshot_figures(); }

  // --- the level of the log: common/base/release_level.h ---
  // The level that all replicas of the shard support. Check it before writing anything that needs more than
  // kOldestPeerLevel.
  ReleaseLevel log_level() const { return state_.log_level(); }
  // The level that the log will have in a moment, if this replica leads: after a founding or an upgrade it is
  // higher.
  ReleaseLevel coming_level() const {
    const bool may_rise =
        log_level() < options_.driver.level && leads_with_all() && !queue_.is_running_ahead();
    return may_rise ? std::max(log_level(), driver_.least_level()) : log_level();
  }
  // The level that a server must support to join.
  ReleaseLevel level_to_join() const { return std::max(state_.log_level(), raising_to_); }

  // --- commands ---
  // Precondition: leads(). `command` is copied.
  void submit(const ReplicaCommand& command, ReplicaClient& client, std::uint64_t tag) {
    INVARIANT(leads());
    queue_.submit(command, client, tag);
  }
  // Whether the command that was submitted last will run ahead of the log; and whether a batch is doing so.
  bool will_run_ahead() const { return queue_.will_run_ahead(); }
  bool is_running_ahead() const { return queue_.is_running_ahead(); }
  // `client` is about to be destroyed: no callbacks follow.
  void forget(const ReplicaClient& client);
  // Whether too many writes are in progress to accept another one.
  bool is_loaded() { return !why_loaded().empty(); }
  // The same for a caller that has a write to submit: if true, it must wait for on_replica_room.
  bool must_wait();
  raft::DiskRoom disk_room() const { return driver_.shard_room(); }
  // Empty unless is_loaded().
  std::string_view why_loaded();

  // --- reads ---
  // Whether a read of the store sees every write that was acknowledged before the request arrived.
  // Precondition: `fresh_now` was read from the clock after that.
  bool may_read(MonoTime fresh_now) const;
  // Whether the store contains writes of a script that are not in the log yet.
  bool is_ahead() const { return state_.is_ahead(); }
  // A number that identifies the newest such batch; 0 if there is none.
  std::uint64_t batch_ahead() const { return state_.batch_ahead(); }
  // Confirms reads by asking a majority, if may_read() is false. `done` may be called at once; with false if
  // this replica does not lead.
  void confirm_reads(std::function<void(bool)> done);
  // Whether a read by `sender` must be submitted like a write (see above). With `follows_other_slots`, the
  // sender's writes to any slot count, and otherwise only those to `slot`.
  bool reads_by_log(std::uint64_t sender, std::optional<Slot> slot, bool follows_other_slots = false) const;
  // Whether writes to the slot are not applied yet.
  bool writes_to(Slot slot) const { return outcomes_.writes().has(slot); }
  bool has_unapplied_commands() const { return queue_.has_batch(); }
  UnixMs log_time() const { return state_.log_time(); }
  UnixMs reclaim_time() const { return state_.reclaim_time(); }
  // See raft_io::Driver.
  raft_io::WallTime wall_time() const { return driver_.wall_time(); }
  std::chrono::milliseconds clock_ahead() const { return driver_.clock_ahead(); }

  const ReplicatedStore& state() const { return state_; }
  // See ReplicatedStore.
  bool is_evicting() const { return state_.is_evicting(); }

  // --- slots that move ---
  // Proposes `payload`, which is not a batch of commands: see ProposalQueue::add.
  void propose(std::string payload, bool is_barrier, ProposalDone done) {
    queue_.add(std::move(payload), is_barrier, std::move(done));
  }

  // --- the topology ---
  TopologyVersion topology_version() const { return state_.topology_version(); }
  // Proposes `topology`, which takes effect if the log's topology is `expected` or, without `expected`, if it
  // is older. `done` is called in a later callback, when that is decided; topology_version() then shows the
  // result.
  void propose_topology(TopologyVersion expected, std::string_view topology, std::function<void()> done);

 private:
  // DriverHandler, ReplyTaker
  void on_change() override;
  void on_fault(const std::string& why) override;
  void on_followers_near() override;
  bool is_own(const BatchHead& head) override { return queue_.is_own(head); }
  void take(ReplyStatus status, std::string_view reply) override;
  void take_back(const BatchCommand& command) override;
  void take_messages(const std::vector<SentMessage>& messages) override;
  std::size_t held_bytes() const override { return outcomes_.held_bytes(); }
  void on_slots() override { owner_.on_slots(); }
  void on_flush(raft::Position entry, std::uint32_t number, FlushRecord&& flush) override {
    flushes_.add(entry, number, std::move(flush));
  }
  void on_flush_mark(raft::Position entry, const FlushMark& mark) override { flushes_.mark(entry, mark); }
  Id128 own_shard() const override { return driver_.identity().shard; }
  void on_topology(std::string_view encoded) override;
  void on_log_level(ReleaseLevel level) override { driver_.set_log_level(level); }
  void on_unknown(const std::string& why) override;
  void on_state_lost() override;

  // Whether it leads, and has applied all entries of earlier leaders.
  bool has_inherited_all() const { return leads() && core()->leads_with_all(); }
  void raise_log_level();
  void begin_saves();
  void rebuild_state();
  bool has_expired_anything(UnixMs now);
  void note_room();
  void send_messages();

  World world_;
  Store& store_;
  const ReplyRecords& records_;
  ReplicaOptions options_;
  ReplicaOwner& owner_;
  ReplicatedStore state_;
  raft_io::Driver driver_;
  FlushKeeper flushes_{world_.clock, driver_, options_.disk};
  CommandOutcomes outcomes_;
  ProposalQueue queue_;
  std::vector<SentMessage> messages_;  // committed, and not handed to the owner yet

  ReleaseLevel raising_to_ = kFirstLevel;  // the level in an entry that is being proposed
  // Calls of save(), with their times, that wait until this replica has caught up.
  std::deque<std::pair<MonoTime, raft_io::Driver::Saved>> saves_;
  MonoTime records_checked_at_{};          // for replies that have expired
  std::uint64_t confirmations_asked_ = 0;  // by confirm_reads()
  std::uint64_t confirmations_ended_ = 0;
  bool rebuilds_soon_ = false;
  bool somebody_waits_ = false;
  Guard guard_;
};

}  // namespace ringhold
