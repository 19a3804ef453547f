// LocalShard: this server's copy of its shard. CacheShard applies everything at once; DurableShard orders it
// by a replicated log. The code above this folder uses both through this class.
//
// One per server, on its loop; it outlives every session. Where a virtual method has a body here, that is the
// behaviour without a log.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/reactor/world.h"
#include "dataserver/replica/replica.h"
#include "dataserver/replica/shard_state.h"
#include "dataserver/scripts/long_work.h"
#include "dataserver/scripts/script_engine.h"
#include "dataserver/shard/call.h"
#include "dataserver/shard/lock_gate.h"
#include "dataserver/shard/memory_limit.h"
#include "dataserver/shard/placement.h"
#include "dataserver/shard/shard_clock.h"
#include "dataserver/shard/shard_observer.h"

namespace ringhold {

// The backups of a cache, or the snapshots of a replica.
class ShardBackups {
 public:
  using Done = std::function<void(const Result<void>&)>;
  virtual ~ShardBackups() = default;
  virtual BackupState state() const = 0;
  // BGSAVE. False if it is refused because one is in progress.
  virtual bool start() = 0;
  // SAVE. `done` is called when all writes acknowledged so far are in a file, unless `caller` has expired.
  virtual void save(const Guard::Watch& caller, const Done& done) = 0;
};

// What the session adds to a command that is executed at once.
struct Caller {
  BytesOwner* owner = nullptr;  // of the arguments; see CommandContext
  bool takes_slow_replies = false;
  MonoTime now{};  // read after the command came; none: when this turn began
};

class CacheIdentity;
class CacheJournal;

class LocalShard {
 public:
  virtual ~LocalShard() = default;

  Store& store() { return store_; }
  bool is_durable() const { return options_.is_durable(); }
  ShardState& state() { return state_; }
  Placement& placement() { return placement_; }
  MemoryLimit& memory() { return memory_; }
  LockGate& locks() { return locks_; }
  ShardClock& clock() { return clock_; }
  LongWork& work() { return work_; }
  ScriptEngine& scripts() { return scripts_; }
  ShardObservers& observers() { return observers_; }
  // Null if this server makes none.
  virtual ShardBackups* backups() = 0;
  // Null unless it is a cache.
  virtual const CacheIdentity* cache_identity() const { return nullptr; }
  // Null unless it is a cache with a backup file.
  virtual CacheJournal* journal() { return nullptr; }
  // The log time at the beginning of this turn.
  UnixMs log_time() { return clock_.turn_time(); }

  // Its data directory was deleted while it ran, so a restart would lose all that it has.
  bool has_lost_directory() const { return has_lost_directory_; }
  void lose_directory() { has_lost_directory_ = true; }
  // A cache refuses writes while SHUTDOWN saves it: they would not be in the file.
  bool is_shutting_down() const { return is_shutting_down_; }
  void set_shutting_down(bool is) { is_shutting_down_ = is; }

  // The last log entry that is applied to the keys.
  virtual std::uint64_t applied() const { return 0; }
  // That of the last applied entry: see ReplicatedStore.
  virtual UnixMs archive_time() const { return 0; }

  // --- role ---
  // Whether it may answer for its shard: it is the leader, or a cache.
  virtual bool leads() const = 0;
  // The same, for a command that was sent to the leader of that term (see leadership()).
  virtual bool leads_in(std::uint64_t term) const { return term == 0 && leads(); }
  // Whether it is one of several replicas, and not the leader.
  virtual bool follows() const = 0;
  // The shard's leader, as reported to other processes. The term is 0 for a cache.
  virtual LeaderMessage leadership() const = 0;
  // Grows with each leader that has all of the shard's writes; 0 if this server is not such a leader.
  virtual std::uint64_t serving_term() const = 0;
  virtual control::Self identity() const = 0;
  // The id of the shard for which this server hands over or imports slots; none if there is none.
  virtual Id128 served_shard() const = 0;
  // The replicas by the log; null if only a topology can list others.
  virtual const raft::Membership* members() const { return nullptr; }
  // Whether it is new, and too few of its replicas vote for it to take writes: see Formation.
  virtual bool lacks_voters() { return false; }
  // What the disks of a majority of its replicas can still take. Leader only.
  virtual raft::DiskRoom disk_room() const { return raft::DiskRoom::kEnough; }
  // The level that all replicas support, as reported to others.
  virtual ReleaseLevel log_level() const { return kFirstLevel; }

  // --- commands: sessions use these through the Dispatcher ---
  // A database for tenants is open only to its owner. A sender that was cut off may not know that its tenant
  // was dropped.
  bool is_open_to(TenantId tenant, Database database) const {
    return !database.is_for_tenants() ||
           (tenant != kNoTenant && placement_.ownership().tenants().id_of(database) == tenant);
  }
  // Executes a command that does not need the log. Writes one reply, or returns what will write it.
  virtual std::unique_ptr<ReplySource> execute(const Call& call, ReplyWriter& reply,
                                               const Caller& caller) = 0;
  // Whether this leader must order the command by its log: every write; and a read if follows_write(), or if
  // one of its keys has expired and the log does not record that yet.
  virtual bool needs_log(const Call& /*call*/) { return false; }
  // Precondition: needs_log(). See Replica::submit. `call`: for the CommandObserver; null: it is not told.
  virtual void submit(const ReplicaCommand& command, const Call* call, ReplicaClient& client,
                      std::uint64_t tag) = 0;
  // `client` is about to be destroyed: no callbacks follow.
  virtual void forget(const ReplicaClient& /*client*/) {}
  // Records a step of a slot migration, or of an archive: see ProposalQueue::add.
  virtual void propose(std::string payload, bool is_barrier, const ProposalDone& done) = 0;
  // Whether a stamped write that is sent again gets its first reply.
  virtual bool deduplicates() const { return false; }
  // Call::noloop_client of the command that is changing keys now; 0 if that is not known.
  virtual std::uint64_t noloop_client() const { return noloop_client_; }
  // Whether a write that is dispatched now would run in the middle of a script.
  virtual bool is_paused() const { return false; }
  // Whether a batch is running ahead of the log. Then the CommandObserver is told when its command has ended.
  virtual bool is_running_ahead() const { return false; }

  // --- reads: `fresh_now` was read from the clock after the request had arrived ---
  // Whether a read of the slot (nullopt: of several) would overtake or reveal a write that is in flight.
  virtual bool follows_write(std::uint64_t /*sender*/, std::optional<Slot> /*slot*/) const { return false; }
  // False for a leader without a lease: it must call confirm_reads() first. See Replica.
  virtual bool may_read(MonoTime /*fresh_now*/) const { return true; }
  virtual void confirm_reads(const std::function<void(bool)>& done) { done(true); }
  // Whether it is a replica that is recent enough for reads that may be stale.
  virtual bool is_current(MonoTime /*fresh_now*/) const { return false; }
  // For WAIT: the end of the leader's log, and the number of followers that have it.
  virtual raft::LogIndex log_end() const { return {}; }
  virtual std::uint64_t copies_of(raft::LogIndex /*index*/) const { return 0; }
  // Identifies the batch whose writes are in the store but not in the log yet; 0 if there is none.
  virtual std::uint64_t batch_ahead() const { return 0; }

  // --- capacity: see Backpressure ---
  // Whether the command must wait for the disk, eviction or the log; and whether any command may have to.
  virtual bool stalls(const CommandRow& row, Database database) = 0;
  virtual bool may_stall() = 0;
  // The reason, for people; empty if none has to.
  virtual std::string_view why_stalled() = 0;
  // Whether all commands that had to wait can continue.
  virtual bool has_caught_up() = 0;
  // Whether all writes wait, so that a migration catches up with them: see WriteBrake.
  bool holds_writes() const { return holds_writes_; }
  void hold_writes(bool holds);
  // Evicts a slice of keys. True if there is more to do. Precondition: MemoryLimit::needs_eviction().
  virtual bool evict() = 0;
  // Whether the deletion that is being executed evicts the key.
  virtual bool is_evicting(const NamedKey& /*key*/) const { return false; }

  // Call it when the topology has changed.
  virtual void adopt_topology(const TopologyPtr& before);

 protected:
  // `options` must outlive it.
  LocalShard(const World& world, const DataServerOptions& options);

  [[gnu::always_inline]] std::unique_ptr<ReplySource> run(const Call& call, ReplyWriter& reply,
                                                          const Caller& caller, UnixMs now, bool is_write,
                                                          const Stamp* shared) {
    std::vector<SentMessage> messages;
    CommandContext context =
        state_.begin_command(call.args, call.database, is_write, now, Seed(world_.rng), reply);
    context.clustered = placement_.is_sharded(call.database);
    context.scripts = &scripts_;
    context.messages = &messages;
    context.subscribers = state_.subscribers();
    context.bounds.memory_ceiling = MemoryBound{memory_.bytes_max(), {}}.ceiling();
    if (call.database.is_for_tenants())
      context.bounds.quota_ceiling = quota_of(store_, call.database).ceiling();
    context.bounds.logged_reply_bytes_max = state_.peer_reply_bytes_max();
    context.owner = caller.owner;
    // A reply in pieces keeps what its write has removed, and its client is closed if that is too much.
    if (caller.takes_slow_replies)
      context.slow_reply_bytes_max = is_write ? limits::kScratchBytesMax : SIZE_MAX;
    noloop_client_ = call.noloop_client;
    state_.execute(*call.row, context, shared);
    noloop_client_ = 0;
    if (!messages.empty()) observers_.notify(&ShardObserver::on_messages, messages);
    return std::move(context.slow_reply);
  }

  World world_;
  const DataServerOptions& options_;
  ShardObservers observers_;
  Store store_;
  ShardState state_;
  LongWork work_{world_};
  ShardClock clock_;
  MemoryLimit memory_{options_, store_, clock_, observers_};
  ScriptEngine scripts_;
  Placement placement_{options_, state_.moves(), observers_};
  LockGate locks_{world_, *this, state_.locks(), options_.deadline};
  std::uint64_t noloop_client_ = 0;
  bool has_lost_directory_ = false;
  bool is_shutting_down_ = false;
  bool holds_writes_ = false;
  Guard guard_;
};

}  // namespace ringhold
