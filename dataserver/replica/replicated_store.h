// ReplicatedStore: applies a shard's log to its ShardState, and writes and reads snapshots of it.
//
// Its state depends only on the entries: all replicas that have applied the same ones have the same state,
// regardless of their clocks, options and memory. The replica that proposed a batch receives its replies
// (ReplyTaker).
//
// Each replica may remove keys whose deadline is at or before log_time() at any moment: log time never goes
// back, so no later entry can see them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/peer/messages.h"
#include "cluster/raft_io/state_machine.h"
#include "common/base/guard.h"
#include "common/command/command_table.h"
#include "common/reactor/world.h"
#include "dataserver/backup/backup_job.h"
#include "dataserver/commands/memory_bound.h"
#include "dataserver/commands/sent_message.h"
#include "dataserver/replica/batch_undo.h"
#include "dataserver/replica/entry_codec.h"
#include "dataserver/replica/flush_watch.h"
#include "dataserver/replica/lagging_watches.h"
#include "dataserver/replica/script_trials.h"
#include "dataserver/replica/shard_state.h"
#include "dataserver/replica/touched_slots.h"
#include "dataserver/store/store.h"

namespace ringhold {

class BatchAhead;
class CommandWrites;
class LongWork;
class RunningBatch;
class ScriptRunner;
struct CommandContext;

// Receives the outcomes of a batch's commands, one after the other.
class OutcomeTaker {
 public:
  virtual ~OutcomeTaker() = default;
  virtual void take(ReplyStatus status, std::string_view reply) = 0;
  // The messages that a command has published; called before take().
  virtual void take_messages(const std::vector<SentMessage>& /*messages*/) {}
  // A command had no effect, because its slot is being handed over to another shard. It must be sent again.
  virtual void take_back(const BatchCommand& /*command*/) {}
  // The memory of the outcomes that it has taken and not handed on yet.
  virtual std::size_t held_bytes() const { return 0; }
};

// The replica, which may have proposed the batch that is being applied. It must not change the store or call
// the driver in these callbacks.
class ReplyTaker : public OutcomeTaker {
 public:
  // Whether this replica proposed the batch that is about to be applied: then take() is called for each
  // command.
  virtual bool is_own(const BatchHead& head) = 0;
  // The topology in the log has changed.
  virtual void on_topology(std::string_view encoded) = 0;
  // The set of served slots has changed: see ShardState::moves().
  virtual void on_slots() {}
  // The keys of these units are about to be flushed. `number` counts the flushes of one entry. This callback
  // may take the keys out of the store.
  virtual void before_flush(std::uint32_t /*number*/, const SlotSet& /*units*/) {}
  // The entry that has just been applied had this flush.
  virtual void on_flush(raft::Position /*entry*/, std::uint32_t /*number*/, FlushRecord&& /*flush*/) {}
  virtual void on_flush_mark(raft::Position /*entry*/, const FlushMark& /*mark*/) {}
  // The id of the shard whose log this is.
  virtual Id128 own_shard() const { return {}; }
  // The log's level has been raised.
  virtual void on_log_level(ReleaseLevel level) = 0;
  // The log contains something that this release does not support: no further entries are applied.
  virtual void on_unknown(const std::string& why) = 0;
  // The state contains writes that are not in the log (run_ahead): no further entries are applied until it is
  // restored.
  virtual void on_state_lost() {}
};

// What a leader needs to run ahead of its log; outlives the store.
struct ScriptMeans {
  ScriptRunner* runner = nullptr;
  LongWork* work = nullptr;
  std::function<MemoryBound()> memory = [] { return MemoryBound{}; };
};

class ReplicatedStore final : public raft_io::StateMachine {
 public:
  // The references must outlive it. `known`: the level of this release. `scripts`: empty if none can run
  // here.
  ReplicatedStore(const World& world, ShardState& state, ReplyTaker& taker, ReleaseLevel known = kOwnLevel,
                  const ScriptMeans& scripts = {});
  ~ReplicatedStore() override;
  ReplicatedStore(const ReplicatedStore&) = delete;
  ReplicatedStore& operator=(const ReplicatedStore&) = delete;

  bool may_change(raft::Term term, bool is_urgent) override;
  void apply(const raft::Entry& entry) override;
  std::optional<std::uint64_t> digest() const override;
  void save(const std::string& path, std::function<std::string()> about,
            std::function<void(Result<void>)> done) override;
  void hurry_save() override;
  void grant_to_save(std::chrono::microseconds time) override;
  std::uint64_t saved_millionths() const override;
  void share_disk(SnapshotThrottle& share) override { disk_share_ = &share; }
  Check begin_check(std::uint64_t file_bytes) override;
  Load begin_load(const std::string& path) override;
  Result<std::string> inspect(const std::string& path, bool all) override;
  Result<void> restore(const std::string& path) override;
  // The same from a file of any origin, in two steps: the state beside the keys, which its header has, and
  // all. The first returns what inspect() does.
  Result<std::string> restore_state(const BackupHeader& header);
  Result<void> restore_keys(std::unique_ptr<ReadableFile> file);
  void clear() override;
  std::optional<raft::LogIndex> archived_up_to() const override;
  std::uint64_t bytes() const override { return store_.live_bytes(); }
  std::chrono::microseconds restore_time() const override;

  // --- scripts ---
  // Only the leader runs scripts, before it proposes their batch; the log then contains their writes. Until
  // that batch is applied, the state is ahead of the log; if another entry is committed instead, the batch
  // is taken back (BatchUndo), or else the state must be rebuilt. In the same way the leader decides which
  // commands fit into --max-memory. Several batches may be ahead; "the batch" below is the newest of them.

  // Executes a batch of this replica's clients after everything in the log and after the batches that are
  // ahead, and returns the payload to propose for it. It may take long: see LongWork. Precondition:
  // !is_ahead() || can_add_batch_ahead().
  std::string run_ahead(RunningBatch& batch, raft::Term term);
  std::string run_ahead(std::string_view payload, raft::Term term);
  // How many of the batch's commands that was: it stops when they have written or replied much. Precondition:
  // is_ahead().
  std::size_t commands_ahead() const;
  // The part of their time that a replay will not need.
  MonoTime::duration unlogged_time_ahead() const;
  // If the last of them was a script that was ended without effect: its reply.
  std::optional<std::string> cancelled_reply() const;
  // Whether that script's writes could not be taken back. Then call give_up_ahead().
  bool is_spoiled() const;
  // Whether the command that is being executed is the leader's own, to make room.
  bool is_evicting() const { return is_evicting_; }
  // Whether a script has paused. Committed entries are held back meanwhile.
  bool is_busy() const;
  bool is_ahead() const { return !ahead_.empty(); }
  std::size_t batches_ahead() const { return ahead_.size(); }
  // Returns false if the batches that are ahead must be applied before another runs. A snapshot needs a state
  // that equals the log, and the record of a flush needs the state of its own entry. The batches also share
  // the memory that a single batch may take.
  bool can_add_batch_ahead() const;
  // The origin of the batch; 0 if there is none.
  std::uint64_t batch_ahead() const;
  // Whether the batch with this origin is still ahead.
  bool has_batch_ahead(std::uint64_t origin) const;
  // Call it between two scripts: a snapshot may be waiting for a moment at which the state is that of the
  // log.
  void let_snapshot_begin() {
    if (job_ != nullptr) job_->on_settled();
  }
  // Whether a read of the slot (nullopt: of several) would see writes that are not in the log yet.
  bool is_ahead_at(std::optional<Slot> slot) const;
  // Call it if the batch was not committed, and never will be.
  void give_up_ahead();
  // Rolls back the newest batch, which will never be committed because its term is over. Older batches are
  // not rolled back, because the next leader may commit them.
  void take_back_ahead();
  // Reports the outcomes of the batch's commands to the ReplyTaker. They are valid once it is committed.
  // Precondition: is_ahead().
  void tell_ahead() const;
  // Whether the state does not match the log: see ReplyTaker::on_state_lost.
  bool is_lost() const { return is_lost_; }

  // The time of the last entry; never goes back.
  UnixMs log_time() const { return log_time_; }
  // Keys and fields that are due at this time may be removed. None may while a value can be half loaded.
  UnixMs reclaim_time() const { return is_loading_ ? 0 : log_time_; }
  // The time by which archives are cut: the highest that any entry so far has brought (time_brought_by).
  UnixMs archive_time() const { return std::max(log_time_, brought_time_); }
  const PayloadJoiner& joiner() const { return joiner_; }
  // The version of the topology in the log; none if there is none.
  TopologyVersion topology_version() const { return topology_version_; }
  // The log's level, by the entries applied so far.
  ReleaseLevel log_level() const { return state_.level(); }
  ShardState& shard() const { return state_; }
  // What a snapshot holds beside the keys.
  std::string encode_state(std::string_view about) const;
  // Whether writes should wait, because too much old data is being kept for the current snapshot.
  bool is_behind() { return job_ != nullptr && job_->writes_must_wait(); }
  BackupState snapshot_figures() const;

 private:
  Load begin_keys(std::unique_ptr<ReadableFile> file);
  Result<void> check_header(const BackupHeader& header) const;
  void apply_payload(std::string_view payload);
  void report_flushes(raft::Position entry);
  void apply_batch(std::string_view payload);
  void run_batch(BatchReader& batch, std::string_view payload, OutcomeTaker* taker);
  // Returns the digest of the batch that has just been executed.
  std::uint64_t digest_after(std::string_view batch) const;
  void begin_batch(const BatchHead& head);
  void reclaim_if_grown();
  // What only a leader that runs ahead knows about a command.
  struct Lead {
    CommandWrites* writes = nullptr;  // if set, the log gets these instead of the command
    std::uint64_t memory_ceiling = 0;
    std::uint64_t quota_ceiling = 0;
    bool is_refused = false;    // for lack of memory
    bool is_kept_read = false;  // it may be a read-only script
  };
  // `taker`: of an own command, or null. False if the stamp, a fence or a lock keeps it from being executed.
  bool run(const BatchHead& head, const BatchCommand& command, std::uint64_t seed, OutcomeTaker* taker,
           const Lead& lead);
  // The same, and tells the kept replies what they know about a command beside its stamp.
  bool run_stamped(const BatchHead& head, const BatchCommand& command, std::uint64_t seed,
                   OutcomeTaker* taker, const Lead& lead) {
    ReplyRecords& records = state_.records();
    if (command.session_kind != SessionKind::kProxy)
      records.set_kind(command.stamp.session, command.session_kind);
    const std::uint64_t large_replies = records.large_replies();
    const bool is_executed = run(head, command, seed, taker, lead);
    if (records.large_replies() != large_replies) set_unit_of_reply(command);
    return is_executed;
  }
  // A command that has passed the checks of run(). Its arguments are in args_.
  struct Execution {
    const BatchHead& head;
    const BatchCommand& command;
    const CommandRow& row;
    const Lead& lead;
    OutcomeTaker* taker;
    bool is_read;  // True if the other replicas skip the command.
  };
  // The steps of run(), in their order. Every logged command takes them, so they are inlined.
  inline bool check_stamp(const Stamp& stamp, OutcomeTaker* taker);
  inline const CommandRow* decode_command(const BatchCommand& command);
  inline bool check_slots(const BatchCommand& command, const CommandRow& row, OutcomeTaker* taker);
  inline std::uint64_t execute(const Execution& execution, std::uint64_t seed);
  inline void record_outcome(const Execution& execution, std::uint64_t freed_bytes);
  inline UnixMs time_of(const Execution& execution);
  inline void complete_context(const Execution& execution, CommandContext& context);
  // Returns true if other shards have keys of this database, so that a command may use only the keys that it names.
  bool has_foreign_keys(const BatchHead& head, Database database) const {
    return head.clustered && !database.is_whole() && !state_.offers_all_keys();
  }
  void refuse_for_lock(const BatchCommand& command, OutcomeTaker* taker);
  void set_unit_of_reply(const BatchCommand& command);
  // Hands reply_ to the taker. `paid_bytes`: what the command has brought along, or taken out of the store.
  void deliver(const CommandRow& row, std::uint64_t paid_bytes, OutcomeTaker& taker);
  // Returns the hash of the command's scripts if they are on trial: see ScriptTrials.
  std::optional<std::uint64_t> script_on_trial(const BatchHead& head, Database database,
                                               const CommandRow& row,
                                               std::span<const std::string_view> args) const;
  // Returns true if the command is a script on trial, and the running batch can no longer be rolled back.
  bool postpone_for_trial(const BatchHead& head, const BatchCommand& command);
  // These add what they execute to `log`.
  void run_one_ahead(const BatchHead& head, BatchCommand command, BatchWriter& log);
  void mark_order_ahead(const BatchHead& head, const BatchCommand& write, BatchWriter& log);
  void run_step_ahead(const BatchHead& head, BatchCommand command, BatchWriter& log);
  void keep_read_ahead(const BatchHead& head, BatchCommand command, std::string_view key, BatchWriter& log);
  bool breaks_chain(const Stamp& stamp) const;
  // True if the command is refused for its stamp; then the log gets nothing.
  bool refuse_stamp(const BatchCommand& command, const CommandRow& row,
                    std::span<const std::string_view> args);
  // For the quota of `bounded`; or, without one, for the shard's bound.
  void evict_ahead(const BatchHead& head, std::optional<Database> bounded, BatchWriter& log);
  // False if the batch cannot be taken back.
  bool redo_ahead(std::string_view in_log);
  bool take_ahead(const BatchHead& head);
  BatchAhead& newest_ahead() const { return *ahead_.back(); }
  // Returns the total size of the entries, replies and messages of the batches that are ahead.
  std::size_t bytes_ahead() const;
  // Must be called for each batch that has been removed from `ahead_`.
  void on_ahead_ended(const BatchAhead& batch);
  void forget_ahead();
  void lose_state();
  void drop_keys();
  void apply_topology(std::string_view payload);
  void apply_level(std::string_view payload);
  void set_log_level(ReleaseLevel level);
  void stop_at(const std::string& what);
  void end_save_later(const Result<void>& outcome);
  void end_save(const Result<void>& outcome);
  Result<std::string> decode_state(std::string_view state, bool take);
  Result<std::string> check_state(const BackupHeader& header) const;

  World world_;
  ShardState& state_;
  Store& store_;
  ReplyTaker& taker_;
  ScriptMeans scripts_;
  const ReleaseLevel known_;
  bool is_stopped_ = false;  // because of an unknown entry
  // Oldest first. If it is empty, the state is that of the log.
  std::deque<std::unique_ptr<BatchAhead>> ahead_;
  BatchUndo undo_{state_};
  ScriptTrials script_trials_;
  FlushWatch flushes_{
      state_, [this](std::uint32_t number, const SlotSet& units) { taker_.before_flush(number, units); }};
  bool is_lost_ = false;
  bool is_loading_ = false;
  bool is_evicting_ = false;
  UnixMs log_time_ = 0;
  std::uint64_t reclaimed_to_ =
      0;  // the least of live_bytes() since reclaim_if_grown last looked for due keys
  LaggingWatches lagging_watches_;
  std::string topology_;  // encoded
  TopologyVersion topology_version_;
  UnixMs brought_time_ = 0;  // by entries that are no batches
  PayloadJoiner joiner_;
  std::uint64_t digest_ = 0;  // of the last entry
  UnixMs time_before_ = 0;    // log time before the last batch

  std::vector<std::string_view> args_;  // scratch
  ByteBuffer reply_;                    // scratch
  std::vector<SentMessage> messages_;   // scratch

  std::unique_ptr<BackupJob> job_;
  SnapshotThrottle* disk_share_ = nullptr;
  std::function<void(Result<void>)> saved_;
  std::uint64_t saves_ = 0;  // finished ones
  BackupState figures_;
  std::uint64_t saved_changes_ = 0;  // Store::changes of the last snapshot
  Guard guard_;
};

}  // namespace ringhold
