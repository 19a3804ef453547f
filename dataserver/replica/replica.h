// Replica: the store of a data server with a data directory, as one of the replicas of its shard.
//
//   commands of one turn ─▶ a batch ─▶ Driver (log, majority) ─▶ ReplicatedStore ─▶ replies, each to its
//   client
//
// Only the leader proposes writes. Reads are served from the store directly if may_read() allows it. A read
// goes through the log like a write if its place among the writes matters: when an earlier write of the same
// client to the same slot is not applied yet, and when a key has expired by the clock but not yet by the log.
//
// Owned by the data server, on its loop. Clients get the outcome of each command once (on_end), in a later
// callback than the one that submitted it; a client that is destroyed calls forget() first.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/peer/messages.h"
#include "cluster/raft_io/driver.h"
#include "common/base/guard.h"
#include "common/reactor/world.h"
#include "dataserver/replica/batch_pace.h"
#include "dataserver/replica/entry_codec.h"
#include "dataserver/replica/replicated_store.h"
#include "dataserver/replica/slot_writes.h"
#include "dataserver/replica/touched_slots.h"
#include "dataserver/store/store.h"

namespace ringhold {

// The outcome of a command.
enum class CommandEnd : std::uint8_t {
  kDone,         // executed, now or when it was first sent; `text` is the reply
  kTooLate,      // not executed now: its deadline had passed
  kMoved,        // not executed: another replica leads; `text` is the command's arguments, encoded
  kGivenUp,      // not executed, and never will be; `text` is why
  kUnknown,      // unknown whether it was executed; `text` is why
  kChainBroken,  // never executed: see ReplyStatus
};

class ReplicaClient {
 public:
  virtual ~ReplicaClient() = default;
  // `text` is valid during the call only. `stamp` is the command's, for kMoved.
  virtual void on_end(std::uint64_t tag, CommandEnd end, std::string_view text, const Stamp& stamp) = 0;
};

struct ReplicaCommand {
  BatchCommand command;
  std::uint64_t sender = 0;  // the client: commands of one sender on one slot keep their order
  std::optional<Slot> slot;  // nullopt: several slots, by the command's keys
  bool is_followed = true;   // later reads by this sender of this slot must see it
  bool runs_scripts = false;
  Growth growth = Growth::kNone;    // needed only if memory has a bound
  std::uint64_t noloop_client = 0;  // see Call
};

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
  // The replica has stopped with an error; the process should end.
  virtual void on_replica_fault(const std::string& why) = 0;
};

struct ReplicaOptions {
  raft_io::DriverOptions driver;
  std::chrono::milliseconds deadline{2000};  // how long a client waits for a majority
  ScriptMeans scripts;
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
  std::uint64_t noloop_client() const;
  // Call it when the LongWork has ended.
  void on_idle() { driver_.resume(); }
  // Whether it leads, and commands may have to wait for another replica that is busy.
  bool awaits_busy_replica() const { return leads() && driver_.has_busy_peer(); }
  // Call it every limits::kHousekeepingInterval: advances log time, and ends commands that have waited too
  // long.
  void tick();
  void report_waits(WaitReport& waits) const { driver_.report_waits(waits); }

  // --- who leads ---
  bool leads() const {
    return core() != nullptr && core()->is_leader() && !driver_.faulty() && !state_.is_lost() &&
           !driver_.is_rebuilding();
  }
  // Whether it leads, and its store contains every write acknowledged by earlier leaders. Only then is the
  // number of keys right.
  bool leads_with_all() const { return leads() && core()->leads_with_all(); }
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
  raft_io::Consistency consistency() const { return driver_.consistency(); }
  void force_new_group() { driver_.force_new_group(); }
  BackupState snapshot_figures() const { return state_.snapshot_figures(); }

  // --- the level of the log: common/base/release_level.h ---
  // The level that all replicas of the shard support. Check it before writing anything that older releases do
  // not know.
  ReleaseLevel log_level() const { return state_.log_level(); }
  // The level that the log will have in a moment, if this replica leads: after a founding or an upgrade it is
  // higher.
  ReleaseLevel coming_level() const {
    const bool may_rise = log_level() < options_.driver.level && leads_with_all() && !is_running_ahead();
    return may_rise ? std::max(log_level(), driver_.least_level()) : log_level();
  }
  // The level that a server must support to join.
  ReleaseLevel level_to_join() const { return std::max(state_.log_level(), raising_to_); }

  // --- commands ---
  // Precondition: leads(). `command` is copied.
  void submit(const ReplicaCommand& command, ReplicaClient& client, std::uint64_t tag);
  // `client` is about to be destroyed: no callbacks follow.
  void forget(const ReplicaClient& client);
  // Whether too many writes are in progress to accept another one.
  bool is_loaded() { return is_full() || state_.is_behind() || driver_.followers_are_far(); }
  // The same for a caller that has a write to submit: if true, it must wait for on_replica_room.
  bool must_wait();

  // --- reads ---
  // Whether a read of the store sees every write that was acknowledged before the request arrived.
  // Precondition: `fresh_now` was read from the clock after that.
  bool may_read(MonoTime fresh_now) const;
  // Whether the store contains writes of a script that are not in the log yet.
  bool is_ahead() const { return state_.is_ahead(); }
  // A number by which to tell that batch from the next; 0 if there is none.
  std::uint64_t batch_ahead() const { return state_.batch_ahead(); }
  // Confirms reads by asking a majority, if may_read() is false. `done` may be called at once; with false if
  // this replica does not lead.
  void confirm_reads(std::function<void(bool)> done) { driver_.read(std::move(done)); }
  // Whether a read by `sender` must be submitted like a write (see above).
  bool reads_by_log(std::uint64_t sender, std::optional<Slot> slot) const;
  // Whether writes to the slot are not applied yet.
  bool writes_to(Slot slot) const { return writes_.has(slot); }
  UnixMs log_time() const { return state_.log_time(); }
  // See raft_io::Driver.
  raft_io::WallTime wall_time() const { return driver_.wall_time(); }
  std::chrono::milliseconds clock_ahead() const { return driver_.clock_ahead(); }

  const ReplicatedStore& state() const { return state_; }
  // See ReplicatedStore.
  bool is_evicting() const { return state_.is_evicting(); }

  // --- slots that move ---
  // Proposes `payload`, which is not a batch of commands. `done` is called in a later callback, with false if
  // it was not committed or that is unknown.
  using ProposalDone = std::function<void(bool is_applied)>;
  void propose(std::string payload, ProposalDone done);
  // The same, after all commands that were submitted before.
  void propose_behind(std::string payload, ProposalDone done);

  // --- the topology ---
  TopologyVersion topology_version() const { return state_.topology_version(); }
  // Proposes `topology`, which takes effect if the log's topology is `expected` or, without `expected`, if it
  // is older. `done` is called when that is decided; topology_version() then shows the result. Precondition:
  // leads().
  void propose_topology(TopologyVersion expected, std::string_view topology, std::function<void()> done);

 private:
  struct Waiting {
    ReplicaClient* client = nullptr;  // null: it is gone, or has been answered
    std::uint64_t tag = 0;
    MonoTime since{};
    std::uint64_t sender = 0;
    std::optional<TouchedSlots> counted;  // in writes_
    std::uint64_t noloop_client = 0;
  };
  struct Batch {
    std::uint64_t origin = 0;
    raft::Payload payload;          // the whole batch, as sent by the clients
    bool runs_ahead = false;        // see must_run_ahead
    Growth growth = Growth::kNone;  // the most of its commands
    DatabaseSet growing;            // the databases of those that have any
    bool is_running = false;        // its scripts are running, and it is not in the log yet
    raft::Term term;                // in which the scripts began
    std::vector<Waiting> waiting;
    MonoTime closed_at{};
  };
  struct Part {
    std::uint64_t origin = 0;
    raft::Payload payload;
  };
  // The state of one call of propose().
  struct Other {
    std::size_t parts = 0;  // that are not finished
    ProposalDone done;
  };
  struct End {
    ReplicaClient* client = nullptr;
    std::uint64_t tag = 0;
    CommandEnd end = CommandEnd::kDone;
    std::size_t text_at = 0;  // in texts_
    std::size_t text_bytes = 0;
  };

  // DriverHandler, ReplyTaker
  void on_change() override;
  void on_fault(const std::string& why) override;
  void on_followers_near() override;
  bool is_own(const BatchHead& head) override;
  void take(ReplyStatus status, std::string_view reply) override;
  void take_back(const BatchCommand& command) override;
  void take_messages(const std::vector<SentMessage>& messages) override;
  std::size_t held_bytes() const override { return texts_.size(); }
  void on_slots() override { owner_.on_slots(); }
  Id128 own_shard() const override { return driver_.identity().shard; }
  void on_topology(std::string_view encoded) override;
  void on_log_level(ReleaseLevel level) override { driver_.set_log_level(level); }
  void on_unknown(const std::string& why) override;
  void on_state_lost() override;

  void raise_log_level();
  void begin_saves();
  void begin_batch();
  void close_at_turn_end();
  bool gathers_on();
  void close_batch();
  Batch& seal_batch();
  void add_parts(std::uint64_t origin, const raft::Payload& payload);
  // --- scripts ---
  bool must_run_ahead();
  bool may_run_ahead() const;
  void put_back(Batch& batch, std::size_t executed);
  void run_ahead();
  void propose_ahead(std::uint64_t origin, std::string in_log);
  void propose_behind_scripts();
  bool is_running_ahead() const { return !batches_.empty() && batches_.back().is_running; }
  void rebuild_state();
  void propose_parts();
  void end_other(std::map<std::uint64_t, Other>::iterator other, bool is_applied);
  std::deque<Batch>::iterator find_batch(std::uint64_t origin);
  void on_part_end(std::uint64_t origin, std::size_t bytes, raft_io::ProposalEnd end);
  void give_back(Batch batch, CommandEnd end);
  void give_back_unproposed();
  void end_one(Waiting& waiting, CommandEnd end, std::string_view text, const Stamp& stamp = {});
  bool was_held_up();
  void end_old(Batch& batch);
  void give_up_old();
  void tell_clients();
  void note_room();
  bool is_full() const;

  World world_;
  Store& store_;
  const ReplyRecords& records_;
  ReplicaOptions options_;
  ReplicaOwner& owner_;
  ReplicatedStore state_;
  raft_io::Driver driver_;

  BatchPace pace_;
  BatchWriter writer_;
  Batch open_;  // the commands of this turn, in writer_
  bool closes_soon_ = false;
  MonoTime gather_until_{};                            // until then, wait for more commands for open_
  std::size_t gathered_ = 0;                           // number of commands in it at the last check
  std::deque<Part> parts_;                             // to be proposed, in order
  std::vector<std::function<void()>> behind_scripts_;  // to be proposed after the batch of the scripts
  std::unique_ptr<Timer> ahead_timer_;                 // checks again whether scripts may run
  bool rebuilds_soon_ = false;
  bool has_ended_script_ = false;          // a script was ended that might never have finished
  std::map<std::uint64_t, Other> others_;  // by origin: payloads whose parts are being proposed
  std::deque<Batch> batches_;              // complete, and not applied yet
  std::size_t proposed_bytes_ = 0;
  Batch* taking_ = nullptr;  // the batch that is being applied, whose replies are arriving
  std::size_t taken_ = 0;    // of them
  SlotWrites writes_;
  ReleaseLevel raising_to_ = kFirstLevel;  // the level in an entry that is being proposed

  // Calls of save(), with their times, that wait until this replica has caught up.
  std::deque<std::pair<MonoTime, raft_io::Driver::Saved>> saves_;

  std::vector<End> ends_;  // outcomes to be reported
  std::vector<End> telling_;
  ByteBuffer texts_;
  std::deque<Stamp> moved_;  // stamps of the commands in ends_ and telling_ that have moved, in their order
  std::chrono::microseconds busy_time_{0};  // the clock's, at the last tick
  MonoTime held_up_at_{};                   // deadlines count from here at the earliest
  bool tells_soon_ = false;
  bool somebody_waits_ = false;
  Guard guard_;
};

}  // namespace ringhold
