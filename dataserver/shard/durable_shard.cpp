#include "dataserver/shard/durable_shard.h"

#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/log.h"
#include "dataserver/shard/limits.h"

namespace ringhold {

namespace {

// Writes wait for a follower that is slightly behind, so its missing entries must still be in memory.
static_assert(limits::kSnapshotLogBytes / limits::kNearFollowerShare + limits::kProposedBytesMax <=
              raft::Bounds{}.memory_bytes);

raft_io::DriverOptions driver_options(const DataServerOptions& options) {
  raft_io::DriverOptions driver;
  driver.reads = options.reads == Reads::kQuorum ? raft_io::ReadMode::kQuorum : raft_io::ReadMode::kLease;
  driver.timing.heartbeat = limits::kHeartbeatInterval;
  driver.timing.set_election_timeout(options.election_timeout);
  driver.timing.backoff_max = limits::kElectionBackoffMax;
  driver.timing.resend = limits::kResendAfter;
  // The entries in flight, with their framing, should fit into a receive buffer that is reused, so that the
  // receiver needs no fresh memory pages.
  driver.bounds.in_flight_bytes = limits::kLargeBytesMin / 2;
  // This bound is generous, because a new leader also counts the entries that it has inherited. The Replica
  // limits the leader's own proposals.
  driver.bounds.uncommitted_bytes = 8 * limits::kProposedBytesMax;
  driver.bounds.memory_bytes = limits::log_memory_bytes;
  driver.bounds.chunk_bytes = limits::snapshot_chunk_bytes;
  driver.bounds.window_chunks = limits::kSnapshotWindowChunks;
  driver.held_entries_bytes_max = options.memory_limits.held_entries_bytes_max;
  driver.snapshot_log_bytes = options.snapshot_log_bytes;
  driver.archive_log_bytes_max = options.archive_log_bytes_max;
  driver.keep_time = options.keep_flushed;
  driver.level = options.level;
  return driver;
}

// Returns true if the command bypasses the log because it concerns only this server. The script cache, the
// parameters and the Pub/Sub channels are not part of the replicated state.
bool is_local_to_server(const CommandRow& row) {
  if (row.routing != Routing::kScatter)
    return !row.is_for_shards() || row.id == CommandId::kSendMessage || is_archive_request(row);
  return (row.group == CommandGroup::kScripting && !row.is_write()) || row.has(kPubSub) ||
         row.id == CommandId::kSetParameters || row.id == CommandId::kSetClusterHost;
}

// Returns true if a read of the whole keyspace may meet a key that has expired at `now`, but had not expired
// at `logged`, the time of the last log entry. Most expired keys had already expired at `logged`, and just
// have not been erased yet. Erase them first, so that the store can give an exact answer.
bool may_see_due_keys(Store& store, UnixMs logged, UnixMs now) {
  if (!store.may_have_due(now)) return false;
  if (!store.active_expiry() || store.expire_slice(logged, limits::expiry_slice_keys).more) return true;
  return store.has_due_since(logged, now);
}

}  // namespace

// Translates the replica's callbacks into ShardObserver events, and presents its snapshots as backups.
class DurableShard::Owner final : public ReplicaOwner, public ShardBackups {
 public:
  explicit Owner(DurableShard& shard) : shard_(shard), observers_(shard.observers_) {}

  void on_leadership() override {
    shard_.update_formation();
    observers_.notify(&ShardObserver::on_election);
    observers_.notify(&ShardObserver::on_leader_changed);
  }
  // Called while an entry is being applied.
  void on_topology(std::string_view encoded) override {
    Result<Topology> topology = decode_topology(encoded);
    INVARIANT(topology.ok());
    const auto newer = std::make_shared<const Topology>(std::move(*topology));
    defer([this, newer] {
      shard_.placement_.topology().offer(newer);
      observers_.notify(&ShardObserver::on_capacity);
    });
  }
  void on_slots() override {
    shard_.update_formation();
    shard_.placement_.update_ownership();
    observers_.notify(&ShardObserver::on_moves_changed);
    defer([this] { observers_.notify(&ShardObserver::on_capacity); });
  }
  UnixMs next_log_time() override { return shard_.clock_.fresh(); }
  void on_replica_room() override { observers_.notify(&ShardObserver::on_log_capacity); }
  void on_messages(const std::vector<SentMessage>& messages) override {
    observers_.notify(&ShardObserver::on_messages, messages);
  }
  void on_ran_ahead() override {
    if (observers_.commands != nullptr) observers_.commands->on_executed();
  }
  void on_replica_fault(const std::string& why) override { shard_.fail(why); }

  // Acknowledged writes are on disk anyway, so a "backup" here is a snapshot, which only shortens the log.
  BackupState state() const override { return shard_.replica_->snapshot_figures(); }
  bool start() override {
    shard_.replica_->take_snapshot();
    return true;
  }
  void save(const Guard::Watch& caller, const Done& done) override {
    shard_.replica_->save([caller, done](const Result<void>& outcome) {
      if (!caller.expired()) done(outcome);
    });
  }

 private:
  void defer(std::function<void()> task) {
    shard_.world_.scheduler.defer(shard_.guard_.wrap(std::move(task)));
  }

  DurableShard& shard_;
  const ShardObservers& observers_;
};

DurableShard::DurableShard(const World& world, const DataServerOptions& options)
    : LocalShard(world, options), owner_(std::make_unique<Owner>(*this)) {
  store_.set_value_bytes_max(
      std::min<std::uint64_t>(options.value_bytes_max, limits::durable_value_bytes_max));
  work_.on_idle = [this, notify = std::move(work_.on_idle)] {
    if (replica_ != nullptr) replica_->on_idle();
    notify();
  };
}

DurableShard::~DurableShard() = default;

void DurableShard::open_replica(const std::string& directory, const raft_io::Identity& identity,
                                const raft::Membership& founders, std::function<void(Result<void>)> done) {
  ReplicaOptions options{
      driver_options(options_), options_.deadline, {&scripts_, &work_, [this] { return memory_.bound(); }}};
  options.disk = [&probe = *options_.probe] { return probe.disk(); };
  options.driver.measure_disk = [disk = options.disk]() -> std::optional<raft_io::DiskFacts> {
    const std::optional<DiskSpace> space = disk();
    if (!space) return std::nullopt;
    return raft_io::DiskFacts{.free_bytes = space->free_bytes, .size_bytes = space->size_bytes};
  };
  options.driver.directory = directory;
  options.driver.address = placement_.self().text();
  options.driver.founders = founders;
  options.driver.identity = identity;
  options.driver.notes = &notes_;
  store_.reseed(Replica::store_seed(identity.shard));
  replica_ = std::make_unique<Replica>(world_, state_, std::move(options), *owner_);
  clock_.follow(replica_.get());
  replica_->start(std::move(done));
}

void DurableShard::close_replica() {
  clock_.follow(nullptr);
  replica_.reset();
}

void DurableShard::set_creates_cluster(bool creates) {
  creates_cluster_ = creates;
  if (!creates) observers_.notify(&ShardObserver::on_capacity);
}

void DurableShard::fail(const std::string& why) {
  log::error("this replica has stopped: {}", why);
  observers_.notify(&ShardObserver::on_fault, why);
}

ShardBackups* DurableShard::backups() {
  return replica_ != nullptr ? owner_.get() : nullptr;
}

LeaderMessage DurableShard::leadership() const {
  if (placement_.is_misplaced()) return {1, "", {}, placement_.trouble()};
  if (replica_ == nullptr) return {1, ""};
  LeaderMessage message = replica_->leadership();
  // After --advertise has changed, the log keeps the old address until the topology is edited. That edit must
  // be able to reach this leader, so report the new address.
  if (core() != nullptr && core()->is_leader()) message.leader = placement_.self().text();
  return message;
}

std::uint64_t DurableShard::copies_of(raft::LogIndex index) const {
  std::uint64_t copies = 0;
  for (const raft::Member& member : core()->membership().members()) {
    const raft::Progress* progress = core()->progress(member.id);
    if (progress != nullptr && progress->match >= index) ++copies;
  }
  return copies;
}

// Checks whether this new shard has enough voters to accept writes. The check uses the topology in the log,
// because that topology gives the shard its slots. A shard without slots gets no keys from clients, and
// SlotImporter checks the voters before keys migrate to the shard.
void DurableShard::update_formation() {
  const TopologyPtr& topology = state_.moves().topology();
  if (formation_.is_complete() || core() == nullptr || !replica_->leads_with_all() || topology == nullptr)
    return;
  const Shard* listed = topology->find_shard(served_shard());
  if (listed != nullptr && topology->units_of(listed).any())
    formation_.update(*core(), *listed, store_.size() > 0);
}

// --- commands ---

// Only reads and dry runs of writes (see IdleWrites) are executed here. They use the same timestamp that
// needs_log() has used to check their keys for expiry.
std::unique_ptr<ReplySource> DurableShard::execute(const Call& call, ReplyWriter& reply,
                                                   const Caller& caller) {
  return run(call, reply, caller, log_time(), /*is_write=*/false, /*shared=*/nullptr);
}

// A read that names all its keys does not wait for the writes of scripts to other slots.
bool DurableShard::follows_write_to_keys(const Call& call) const {
  if (!follows_write(call.sender, call.slot)) return false;
  if (call.slot || call.keys.empty() || call.row->keys.patterns) return true;
  return std::ranges::any_of(call.keys, [&](std::uint32_t at) {
    return follows_write(call.sender, store_.slot(call.args[at], call.database));
  });
}

bool DurableShard::needs_log(const Call& call) {
  const CommandRow& row = *call.row;
  if (!leads() || is_local_to_server(row)) return false;
  // A read that is too new for the log's level is refused like a write. Otherwise the read would succeed only
  // when it happens not to need the log.
  if (!row.is_read_only() || is_in_chain(call.stamp->sharing) ||
      needs_level_above(log_level(), row, call.args) || follows_write_to_keys(call))
    return true;
  if (store_.lasting_keys() == store_.size()) return false;
  const UnixMs logged = replica_->log_time();
  const UnixMs now = log_time();
  if (row.routing == Routing::kScatter || row.keys.patterns) return may_see_due_keys(store_, logged, now);
  return std::any_of(call.keys.begin(), call.keys.end(), [&](std::uint32_t at) {
    const std::string_view key = call.args[at];
    return store_.is_due_since(key, store_.slot(key, call.database), logged, now);
  });
}

void DurableShard::submit(const ReplicaCommand& command, const Call* call, ReplicaClient& client,
                          std::uint64_t tag) {
  if (call != nullptr && observers_.commands != nullptr && observers_.commands->may_hide_entries(*call)) {
    // Copy the arguments, because wake_readers() may encode its wake-ups into the buffer that holds them.
    const std::string arguments(command.command.arguments);
    ReplicaCommand copy = command;
    copy.command.arguments = arguments;
    observers_.commands->wake_readers();
    if (!leads()) return client.on_end(tag, CommandEnd::kMoved, {}, command.command.stamp);
    replica_->submit(copy, client, tag);
  } else {
    replica_->submit(command, client, tag);
  }
  // If the pending batch of writes has a script, do not wake blocked clients now. They could not receive the
  // elements that the script pushes, so they are woken when the batch is executed.
  if (call != nullptr && observers_.commands != nullptr && !replica_->will_run_ahead())
    observers_.commands->on_submitted(*call);
}

void DurableShard::propose(std::string payload, bool is_barrier, const ProposalDone& done) {
  replica_->propose(std::move(payload), is_barrier, done);
}

// --- capacity ---

// The leader does not know its slots in these cases:
// - It has not applied all entries of earlier leaders, or its log is still below kOldestPeerLevel.
// - It is committing the cluster's first topology.
// - Its topology is not confirmed yet.
// - A topology that changes its slots is being written to the log, so keys are about to arrive or leave.
// - The log has a newer topology than the one by which this server routes.
bool DurableShard::awaits_slots() const {
  if (replica_ == nullptr || !replica_->leads()) return false;
  if (!replica_->leads_with_all() || creates_cluster_) return true;
  const bool is_changing =
      replica_->topology_version() < placement_.ownership().changed_at() && !broken("served-before-commit");
  const bool is_behind_log = placement_.topology().version() < replica_->topology_version();
  return (is_changing || is_behind_log || !placement_.is_confirmed()) && !placement_.is_misplaced();
}

// A follower does not evict keys, and forwards commands that add data.
bool DurableShard::must_wait_for_eviction() const {
  return memory_.is_overdrawn() && (replica_ == nullptr || replica_->leads());
}

bool DurableShard::stalls(const CommandRow& row, Database database) {
  if (must_wait_for_eviction() && row.has(kDenyOom)) return true;
  if (replica_ == nullptr) return false;
  if (row.is_write() && ((formation_.holds_writes() && leads()) || replica_->must_wait())) return true;
  // A new tenant's subscription waits, too, so that it is not notified of writes by the database's previous
  // owner.
  if (!row.is_for_shards() && !(row.has(kPubSub) && database.is_for_tenants())) return false;
  // Also wait while the log's level is being raised, because the effect of a command may depend on the level.
  return awaits_slots() || replica_->coming_level() > log_level();
}

bool DurableShard::may_stall() {
  return must_wait_for_eviction() || awaits_slots() || formation_.holds_writes() ||
         (replica_ != nullptr && (replica_->is_loaded() || replica_->coming_level() > log_level()));
}

std::string_view DurableShard::why_stalled() {
  if (must_wait_for_eviction()) return "keys are being evicted";
  if (!leads()) return {};
  if (awaits_slots()) return "the log does not say yet which slots this shard serves";
  if (formation_.holds_writes()) return "the shard is new, and too few of its replicas can vote";
  if (replica_->coming_level() > log_level()) return "the log's release level is being raised";
  return replica_->why_loaded();
}

bool DurableShard::has_caught_up() {
  return !must_wait_for_eviction() && !awaits_slots() && !placement_.is_handing_over() &&
         (replica_ == nullptr || !replica_->is_loaded());
}

// A leader that is behind its log may still have a limit or a policy that has been taken back.
bool DurableShard::evict() {
  return replica_ != nullptr && replica_->leads() && !awaits_slots() &&
         eviction_.make_room(*replica_, memory_.target_bytes(), memory_.evictable());
}

}  // namespace ringhold
