// LocalShard is this server's copy of its shard. It has two implementations: CacheShard applies every command
// immediately, and DurableShard orders commands by a replicated log. The layers above use both through this
// class.
//
// Each server has one instance, which runs on the server's loop and outlives every session. The default body
// of a virtual method implements the behaviour of a cache.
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
#include "dataserver/shard/cluster_hosts.h"
#include "dataserver/shard/lock_gate.h"
#include "dataserver/shard/memory_limit.h"
#include "dataserver/shard/placement.h"
#include "dataserver/shard/shard_clock.h"
#include "dataserver/shard/shard_observer.h"

namespace ringhold {

// The interface through which SAVE and BGSAVE reach the backups of a cache or the snapshots of a replica.
class ShardBackups {
 public:
  using Done = std::function<void(const Result<void>&)>;
  virtual ~ShardBackups() = default;
  virtual BackupState state() const = 0;
  // Implements BGSAVE. Returns false if a backup is already in progress.
  virtual bool start() = 0;
  // Implements SAVE. `done` is called when all writes acknowledged so far are in a file, unless `caller` has
  // expired by then.
  virtual void save(const Guard::Watch& caller, const Done& done) = 0;
};

// The extra context that a session supplies for a command that is executed immediately.
struct Caller {
  // The owner of the memory that holds the arguments. See CommandContext::owner.
  BytesOwner* owner = nullptr;
  // True if the session can send a large reply in pieces.
  bool takes_slow_replies = false;
  // A clock reading taken after the command arrived. If it is unset, the start of this event-loop turn is
  // used.
  MonoTime now{};
};

class CacheIdentity;
class CacheJournal;

class LocalShard {
 public:
  virtual ~LocalShard() = default;

  Store& store() { return store_; }
  bool is_durable() const { return options_.is_durable(); }
  ShardState& state() { return state_; }
  // Returns this server's address, its topology and the slots that it serves.
  Placement& placement() { return placement_; }
  // Returns true if this server accepts commands on any keys of database 0, without ATOMIC. It stops doing so
  // before a fence enters the log, so a command that it has accepted finds all its keys.
  bool accepts_all_keys() const {
    return placement_.ownership().count() == kSlotCount && state_.level() >= kLevelOfOneShard;
  }
  // Returns true if a script or SORT that ran now could use only the slot that it has named.
  bool confines_commands(Database database) const {
    return placement_.is_sharded(database) && !state_.offers_all_keys();
  }
  // Returns the object that enforces --max-memory and the quotas of tenants.
  MemoryLimit& memory() { return memory_; }
  // Returns the queue in which commands wait for slots that transactions have locked.
  LockGate& locks() { return locks_; }
  ClusterHosts& cluster_hosts() { return cluster_hosts_; }
  ShardClock& clock() { return clock_; }
  MicrosecondClock& microseconds() { return microseconds_; }
  // Returns the object that runs scripts in time slices, so that they do not stall the event loop.
  LongWork& work() { return work_; }
  ScriptEngine& scripts() { return scripts_; }
  ShardObservers& observers() { return observers_; }
  // Returns null if this server makes no backups.
  virtual ShardBackups* backups() = 0;
  // Returns null unless the shard is a cache.
  virtual const CacheIdentity* cache_identity() const { return nullptr; }
  // Returns null unless the shard is a cache with a backup file.
  virtual CacheJournal* journal() { return nullptr; }
  // Returns the shard's time (see ShardClock) at the beginning of this event-loop turn.
  UnixMs log_time() { return clock_.turn_time(); }

  // Returns true if the data directory was deleted while the server ran, so a restart would lose all data.
  bool has_lost_directory() const { return has_lost_directory_; }
  void lose_directory() { has_lost_directory_ = true; }
  // Returns true while SHUTDOWN saves a cache. Writes are refused then, because the backup would miss them.
  bool is_shutting_down() const { return is_shutting_down_; }
  void set_shutting_down(bool is) { is_shutting_down_ = is; }

  // Returns the index of the last log entry that has been applied to the keys.
  virtual std::uint64_t applied() const { return 0; }
  // Returns the timestamp that the last applied log entry has in the archive. See
  // ReplicatedStore::archive_time.
  virtual UnixMs archive_time() const { return 0; }

  // --- role ---
  // Returns true if this server may answer for its shard, because it is the leader or a cache.
  virtual bool leads() const = 0;
  // Like leads(), but also requires that the current term is `term`. See leadership().
  virtual bool leads_in(std::uint64_t term) const { return term == 0 && leads(); }
  // Returns true if this server has been out of touch with a majority for so long that another replica may
  // have taken over without a hand-over.
  virtual bool may_be_deposed(MonoTime /*fresh_now*/) const { return false; }
  // Returns true if this server is one of several replicas, and is not the leader.
  virtual bool follows() const = 0;
  // Returns the shard's leader, as it is reported to other processes. The term is 0 for a cache.
  virtual LeaderMessage leadership() const = 0;
  // Returns a number that grows with each new leader. Returns 0 unless this server is the leader and has
  // applied all of the shard's earlier writes.
  virtual std::uint64_t serving_term() const = 0;
  // Returns this server's address and the ids of its replica and its shard, by which it finds itself in a
  // topology.
  virtual control::Self identity() const = 0;
  // Returns the id of the shard for which this server hands over or imports slots, or none.
  virtual Id128 served_shard() const = 0;
  // Returns the shard's replicas according to its log. Returns null for a cache, because a cache has no log.
  virtual const raft::Membership* members() const { return nullptr; }
  // Returns true if the shard is new, and has too few voters to accept writes. See Formation.
  virtual bool lacks_voters() { return false; }
  // Returns whether a majority of the replicas has enough free disk space. Leader only.
  virtual raft::DiskRoom disk_room() const { return raft::DiskRoom::kEnough; }
  // Returns false if this server's own disk has fewer bytes free.
  bool has_disk_space_for(std::uint64_t bytes) const {
    const std::optional<DiskSpace> disk = options_.probe->disk();
    return !disk || disk->free_bytes >= bytes;
  }
  // Returns the level that all replicas support, as it is reported to other processes.
  virtual ReleaseLevel log_level() const { return kFirstLevel; }

  // --- commands: sessions use these through the Dispatcher ---
  // Returns true if `tenant` may use the database. A tenant's database is open only to its current owner. The
  // check is needed because a sender that was disconnected may not know that its tenant was deleted.
  bool is_open_to(TenantId tenant, Database database) const {
    return !database.is_for_tenants() ||
           (tenant != kNoTenant && placement_.ownership().tenants().id_of(database) == tenant);
  }
  // Executes a command that does not need the log. Writes the reply, or returns a source that will write a
  // large reply in pieces.
  virtual std::unique_ptr<ReplySource> execute(const Call& call, ReplyWriter& reply,
                                               const Caller& caller) = 0;
  // Returns true if this leader must send the command through its log. Every write needs the log. A read
  // needs the log if follows_write() is true, or if one of its keys has expired since the last log entry.
  virtual bool needs_log(const Call& /*call*/) { return false; }
  // Submits a command to the log (see Replica::submit). `client` later receives the outcome together with
  // `tag`, a number of its own choice. The CommandObserver is notified of `call`, unless `call` is null.
  // Precondition: needs_log() is true.
  virtual void submit(const ReplicaCommand& command, const Call* call, ReplicaClient& client,
                      std::uint64_t tag) = 0;
  // Stops all callbacks to `client`. Must be called before `client` is destroyed.
  virtual void forget(const ReplicaClient& /*client*/) {}
  // Submits an internal record, such as a step of a slot migration or the progress of an archive. See
  // ProposalQueue::add.
  virtual void propose(std::string payload, bool is_barrier, const ProposalDone& done) = 0;
  // Returns true if a repeated write with a stamp gets its original reply instead of being executed again.
  virtual bool deduplicates() const { return false; }
  // Returns Call::noloop_client of the command that is changing keys now, or 0 if that is not known.
  virtual std::uint64_t noloop_client() const { return noloop_client_; }
  // Returns true if a write that is dispatched now would run in the middle of a paused script.
  virtual bool is_paused() const { return false; }
  // Returns true while the leader executes a batch of writes before the batch is committed, as it does for
  // scripts. The CommandObserver is then notified after each command of the batch.
  virtual bool is_running_ahead() const { return false; }

  // --- reads: `fresh_now` must have been read from the clock after the request arrived ---
  // Returns true if reading the slot now would overtake a write of `sender`, or reveal an uncommitted write.
  // A write to another slot counts if the shard has the whole database. `slot` is nullopt for a read of
  // several slots.
  virtual bool follows_write(std::uint64_t /*sender*/, std::optional<Slot> /*slot*/) const { return false; }
  // Returns false if this server is a leader without a valid lease. The caller must then call confirm_reads()
  // before it reads. See Replica.
  virtual bool may_read(MonoTime /*fresh_now*/) const { return true; }
  // Asks a majority whether this server is still the leader, and passes the answer to `done`.
  virtual void confirm_reads(const std::function<void(bool)>& done) { done(true); }
  // Returns true if this replica is up to date enough to serve reads that are allowed to be stale.
  virtual bool is_current(MonoTime /*fresh_now*/) const { return false; }
  // Returns the last index of the leader's log. WAIT waits until the followers have reached this index.
  virtual raft::LogIndex log_end() const { return {}; }
  // Returns the number of followers that have the log up to `index`.
  virtual std::uint64_t copies_of(raft::LogIndex /*index*/) const { return 0; }
  // Identifies the newest batch whose writes are in the store but not committed yet. Returns 0 if there is none.
  virtual std::uint64_t batch_ahead() const { return 0; }
  // Returns true if the batch that batch_ahead() has named is neither committed nor rolled back yet.
  virtual bool has_batch_ahead(std::uint64_t /*batch*/) const { return false; }

  // --- capacity: see Backpressure ---
  // stalls() returns true if the command must wait for the disk, eviction or the log. may_stall() returns
  // true if any command may have to wait.
  virtual bool stalls(const CommandRow& row, Database database) = 0;
  virtual bool may_stall() = 0;
  // Returns a human-readable reason why commands wait, or an empty string if no command has to wait.
  virtual std::string_view why_stalled() = 0;
  // Returns true if all commands that had to wait can continue.
  virtual bool has_caught_up() = 0;
  // Returns true if all writes are paused to let a slot migration catch up. See WriteBrake.
  bool holds_writes() const { return holds_writes_; }
  void hold_writes(bool holds);
  // Evicts a bounded number of keys. Returns true if there is more to evict. Precondition:
  // MemoryLimit::needs_eviction() is true.
  virtual bool evict() = 0;
  // Returns true if the command that is now deleting `key` is an eviction.
  virtual bool is_evicting(const NamedKey& /*key*/) const { return false; }

  // Must be called when the topology has changed. `before` is the previous topology, or null.
  virtual void adopt_topology(const TopologyPtr& before);

 protected:
  // `options` must outlive the shard.
  LocalShard(const World& world, const DataServerOptions& options);

  // Executes a command against the store at time `now`. If the command was split over several shards,
  // `shared` is the stamp of all its pieces. Otherwise it is null.
  [[gnu::always_inline]] std::unique_ptr<ReplySource> run(const Call& call, ReplyWriter& reply,
                                                          const Caller& caller, UnixMs now, bool is_write,
                                                          const Stamp* shared) {
    std::vector<SentMessage> messages;
    CommandContext context =
        state_.begin_command(call.args, call.database, is_write, now, Seed(world_.rng), reply);
    context.clustered = confines_commands(call.database);
    context.scripts = &scripts_;
    context.messages = &messages;
    context.subscribers = state_.subscribers();
    context.bounds.memory_ceiling = MemoryBound{memory_.bytes_max(), {}}.ceiling(store_);
    if (call.database.is_for_tenants())
      context.bounds.quota_ceiling = quota_of(store_, call.database).ceiling(store_);
    context.bounds.logged_reply_bytes_max = state_.peer_reply_bytes_max();
    context.owner = caller.owner;
    // A reply that is written in pieces keeps the values that its write has removed in memory. Limit its
    // size, because the client would be disconnected if it held too much.
    if (caller.takes_slow_replies)
      context.slow_reply_bytes_max = is_write ? store_.memory_limits().scratch_bytes_max : SIZE_MAX;
    const Store::TouchScope touch(store_, !call.no_touch);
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
  // Runs scripts in time slices, so that they do not stall the event loop.
  LongWork work_{world_};
  ShardClock clock_;
  MicrosecondClock microseconds_{world_.clock};
  MemoryLimit memory_{options_, store_, clock_, observers_};
  ScriptEngine scripts_;
  Placement placement_{options_, state_.moves(), observers_};
  LockGate locks_{world_, *this, state_.locks(), options_.deadline};
  ClusterHosts cluster_hosts_;
  // The Call::noloop_client of the command that run() is executing, or 0.
  std::uint64_t noloop_client_ = 0;
  bool has_lost_directory_ = false;
  bool is_shutting_down_ = false;
  // True while all writes are paused to let a slot migration catch up.
  bool holds_writes_ = false;
  Guard guard_;
};

}  // namespace ringhold
