#include "dataserver/node.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "cluster/topology/server_address.h"
#include "common/base/bug.h"
#include "common/base/log.h"
#include "common/process/run_id.h"

namespace ringhold {

Node::Node(World world_, DataServerOptions options_)
    : world(world_),
      options(std::move(options_)),
      store(StoreOptions{.seed = world.rng.next(), .value_bytes_max = options.value_bytes_max}),
      ownership(!options.name.empty()),
      router(world,
             RouterOptions{.conns = 1,
                           .deadline = options.deadline,
                           .caller = std::string(kDataServerCaller),
                           .lazy = true},
             topology),
      turns(world) {
  facts.kind = "dataserver";
  facts.version = RINGHOLD_VERSION;
  facts.build_id = options.build_id;
  facts.run_id = make_run_id(world.rng);
  facts.shard = options.name;
  facts.started_at = world.clock.turn_time();
  facts.started_wall_ms = world.clock.wall_ms();
  facts.clients_max = options.connections_max;
  work.on_idle = [this] {
    if (replica != nullptr) replica->on_idle();
    note_room();
    if (on_load) on_load();
  };
  if (!is_durable()) cache_moves = std::make_unique<SlotMoves>(store);
  topology.on_change = [this](const TopologyPtr& before) {
    if (cache_moves != nullptr) {
      const std::uint64_t keys = store.size();
      cache_changes.end();
      cache_moves->apply_topology(topology.current(), served_shard(), /*keys_move=*/true);
      if (before == nullptr) cache_moves->begin_again();
      if (store.size() < keys)
        log::info("deleted {} keys whose slots belong to other shards", keys - store.size());
    }
    on_topology_changed();
  };
}

Node::~Node() = default;

const SlotMoves* Node::moves() const {
  return replica != nullptr ? &replica->moves() : cache_moves.get();
}

ChangedKeys* Node::changed_keys() {
  if (replica != nullptr) return &replica->changed_keys();
  return is_durable() ? nullptr : &cache_changes;
}

FunctionLibraries& Node::functions() {
  return replica != nullptr ? replica->functions() : cache_functions;
}

Id128 Node::served_shard() const {
  if (is_durable()) return shard_id();
  const Shard* shard = topology.current() == nullptr ? nullptr : topology.current()->find_shard_at(self);
  const bool serves = shard != nullptr && !shard->is_durable() && shard->replicas.front() == self;
  return serves ? shard->id : Id128{};
}

void Node::log_move(std::string payload, bool is_behind, const Replica::ProposalDone& done) {
  if (replica != nullptr) {
    return is_behind ? replica->propose_behind(std::move(payload), done)
                     : replica->propose(std::move(payload), done);
  }
  if (work.is_busy())
    return work.when_idle([this, payload = std::move(payload), is_behind, done]() mutable {
      log_move(std::move(payload), is_behind, done);
    });
  if (const auto fence = decode_fence(payload); fence) cache_moves->apply_fence(*fence);
  if (const auto arrival = decode_arrival(payload); arrival) {
    cache_moves->apply_arrival(*arrival, cache_records);
    if (arrival->step == Arrival::Step::kEnd && cache_moves->served().none())
      cache_functions.on_arrival(arrival->functions, /*had_slots=*/false);
  }
  update_ownership();
  world.scheduler.defer([done] { done(true); });
}

UnixMs Node::log_time_at(MonoTime now) {
  if (!is_durable()) {
    // A cache has no log whose time would have to go on: it is the wall clock, until that is set back.
    const UnixMs wall = world.clock.wall_ms();
    return told_time_ = wall >= told_time_ ? wall : log_clock_.read(told_time_, {wall, wall}, now);
  }
  const UnixMs in_turn =
      std::chrono::duration_cast<std::chrono::milliseconds>(now - world.clock.turn_time()).count();
  if (replica == nullptr) return world.clock.wall_ms() + in_turn;
  const raft_io::WallTime wall = replica->wall_time();
  const UnixMs time =
      log_clock_.read(replica->log_time(), {wall.earliest + in_turn, wall.latest + in_turn}, now);
  return broken(Bug::kWrongTimeKept) ? told_time_ = std::max(told_time_, time) : time;
}

void Node::watch_log_time() {
  // A server that has just started may not know the clocks of the others yet.
  if (!leads()) return;
  log_time();
  const std::chrono::milliseconds ahead = log_time_ahead();
  const bool is_ahead = ahead > limits::kClockSkewMax / (is_time_ahead_ ? 2 : 1);
  if (std::exchange(is_time_ahead_, is_ahead) == is_ahead) return;
  if (!is_ahead) return log::info("the time by which keys expire agrees with the clock again");
  const auto hours = std::chrono::duration_cast<std::chrono::hours>(ahead * kLogClockLosesPart);
  log::warn(
      "the time by which keys expire is {} ms ahead of the clock, because a clock was wrong; it cannot go "
      "back and will run slower for about {} h; until then, keys with an expiry date expire too early",
      ahead.count(), hours.count() + 1);
}

std::uint64_t Node::applied() const {
  return replica != nullptr && replica->core() != nullptr ? replica->core()->applied().value : 0;
}

UnixMs Node::reclaim_time() {
  // Nothing goes in the middle of a script.
  if (work.is_busy()) return 0;
  if (replica == nullptr || broken(Bug::kReclaimedByClock)) return log_time();
  return replica->log_time();
}

LeaderMessage Node::leadership() const {
  if (is_misplaced) return {1, "", {}, trouble_};
  if (replica != nullptr) return replica->leadership();
  return is_durable() ? LeaderMessage{1, ""} : LeaderMessage{};
}

bool Node::follows() const {
  if (is_misplaced) return true;
  if (is_durable()) return replica != nullptr && replica->core() != nullptr && !replica->leads();
  const Shard* shard = own_shard();
  return shard != nullptr && shard->replicas.front() != self;
}

const Shard* Node::own_shard() const {
  if (router.topology() == nullptr) return nullptr;
  return router.is_alone() ? &router.topology()->shards.front() : router.topology()->find_shard_at(self);
}

void Node::reach_itself() {
  if (is_durable() || can_forward() || ownership.count() == 0) return;
  Shard shard{.name = options.name.empty() ? self.text() : options.name};
  shard.replicas.push_back(self);
  router.go_alone(shard);
}

void Node::note_members() {
  if (topology.current() != nullptr || replica == nullptr || replica->core() == nullptr) return;
  const raft::Membership& members = replica->core()->membership();
  if (members == forwards_to_) return;
  forwards_to_ = members;
  Shard shard{.name = options.name.empty() ? self.text() : options.name, .id = shard_id()};
  for (const raft::Member& member : members.members()) {
    if (const auto address = parse_server_address(member.address); address.ok())
      shard.replicas.push_back(*address);
  }
  if (!shard.replicas.empty()) router.go_alone(shard);
}

bool Node::is_replica_at(std::string_view address) const {
  return replica != nullptr && replica->core() != nullptr &&
         replica->core()->membership().find_at(address) != nullptr;
}

// --- memory ---

Evictable Node::evictable() const {
  return options.eviction == Eviction::kVolatileLru ? Evictable::kVolatile : Evictable::kAll;
}

bool Node::can_evict() const {
  return options.eviction == Eviction::kLru ||
         (options.eviction == Eviction::kVolatileLru && store.evictable(Evictable::kVolatile) > 0);
}

MemoryBound Node::memory_bound() const {
  return {options.max_memory, can_evict() ? std::optional(evictable()) : std::nullopt};
}

bool Node::make_room(std::span<const std::string_view> args) {
  const std::uint64_t bound = options.max_memory;
  if (bound == 0) return true;
  if (!can_evict()) return store.live_bytes() <= bound;
  if (is_durable()) return true;  // keys go by the log: see evict_slice
  const std::size_t bytes =
      std::accumulate(args.begin(), args.end(), std::size_t{0},
                      [](std::size_t sum, std::string_view arg) { return sum + arg.size(); });
  if (bytes > bound) return false;
  store.evict_slice(log_time(), bound - bytes, limits::kEvictKeysPerSlice, evictable());
  // What is above the bound now goes in further slices, if there is more that may go: see must_wait.
  return can_evict() || store.live_bytes() <= bound;
}

bool Node::is_full() const {
  constexpr std::uint64_t kSmallKeyBytes = 64;
  if (options.max_memory == 0) return false;
  if (!can_evict()) return store.live_bytes() > options.max_memory;
  return !is_durable() && options.max_memory < kSmallKeyBytes;
}

bool Node::evict_slice() {
  if (work.is_busy() || options.max_memory == 0 || !can_evict() || store.live_bytes() <= options.max_memory)
    return false;
  if (is_durable()) {
    return replica != nullptr && replica->leads() &&
           logged_eviction.make_room(*replica, options.max_memory, evictable());
  }
  return store.evict_slice(log_time(), options.max_memory, limits::kEvictKeysPerSlice, evictable()) > 0;
}

bool Node::disk_is_behind() const {
  return backup != nullptr && backup->writes_must_wait();
}

bool Node::memory_is_over() const {
  if (options.max_memory == 0 || !can_evict()) return false;
  // A follower does not evict keys, and forwards commands that add data.
  if (replica != nullptr && !replica->leads()) return false;
  // What is evicted, or was deleted at once, is still being freed.
  return store.used_bytes() > options.max_memory + options.max_memory / limits::kOverMemoryPart &&
         (store.freeing_bytes() > 0 || store.size() > 1);
}

namespace {

bool is_about_keys(const CommandRow& row) {
  return row.is_for_shards();
}

}  // namespace

bool Node::is_too_busy_for(const CommandRow& row) const {
  return work.is_busy() && is_about_keys(row) && !row.passes_scripts();
}

bool Node::must_wait(const CommandRow& row, Database database) {
  const bool wait =
      (is_too_busy_for(row) && !work.is_long()) || (disk_is_behind() && row.is_write()) ||
      (memory_is_over() && row.has(kDenyOom)) ||
      (replica != nullptr && row.is_write() && replica->must_wait()) ||
      (is_about_keys(row) && (awaits_log() || awaits_topology() || awaits_level(row, database)));
  somebody_waits_ = somebody_waits_ || wait;
  return wait;
}

bool Node::awaits_log() const {
  return replica != nullptr && replica->leads() && !replica->leads_with_all();
}

bool Node::awaits_level(const CommandRow& row, Database database) const {
  if (replica == nullptr) return false;
  // Until then, sets of slots that have moved may have a member twice.
  if (log_level() < kLevelOfOneOrder && replica->coming_level() >= kLevelOfOneOrder && store.has_slot_seeds())
    return true;
  const ReleaseLevel needed = database.is_whole() ? std::max(row.level, kLevelOfDatabases) : row.level;
  return needed > log_level() && needed <= replica->coming_level();
}

bool Node::awaits_topology() const {
  return replica_leads() && (mover.awaits_news() || (replica->topology_version() < ownership.changed_at() &&
                                                     !broken(Bug::kServedBeforeCommit)));
}

bool Node::awaits_hand_over() {
  const bool wait = mover.is_handing_over();
  somebody_waits_ = somebody_waits_ || wait;
  return wait;
}

void Node::note_room() {
  if (!somebody_waits_ || (work.is_busy() && !work.is_long()) || disk_is_behind() || memory_is_over() ||
      awaits_log() || awaits_topology() || mover.is_handing_over())
    return;
  if (replica != nullptr && replica->is_loaded()) return;
  somebody_waits_ = false;
  if (on_room) on_room();
}

void Node::remember_topology(TopologyPtr remembered) {
  const Shard* shard = remembered->find_shard_at(self);
  if (shard == nullptr) {
    log::warn("ignoring topology {} from the backup, which does not list {}; is --advertise right?",
              remembered->version.text(), self.text());
    return;
  }
  log::info("topology {} from the backup: shard '{}'; serving no slots until the topology is confirmed",
            remembered->version.text(), shard->name);
  ownership.wait_for_topology();
  backed_up_ = remembered->version;
  topology.remember(std::move(remembered));
}

void Node::update_ownership() {
  if (topology.current() == nullptr) return;
  SlotSet ready = SlotSet().set();
  if (moves() != nullptr) ready = moves()->served() & ~mover.closed();
  if (broken(Bug::kServedBehindFence)) ready.set();
  if (broken(Bug::kServedBeforeCommit) && !mover.is_handing_over()) ready.set();
  ownership.update(*topology.current(), self, ready);
  waiters.check_soon();
  channels.check_soon();
}

void Node::on_topology_changed() {
  const Topology& now = *topology.current();
  const std::string before = std::exchange(trouble_, trouble_of(part_of(now, identity())));
  is_misplaced = !trouble_.empty();
  // A backup that says what was before would be of less use.
  if (now.version != backed_up_ && !options.backup_file.empty()) store.note_change();
  backed_up_ = now.version;
  was_alone_ = was_alone_ || (ownership.shard().empty() && ownership.count() == kSlotCount);
  update_ownership();
  router.on_topology_changed();
  mover.on_change();
  // Peers must learn that this server has or has lost a leader. Deferred, because the session that brought
  // the topology may be among those that continue then.
  if (trouble_ != before && on_leadership) world.scheduler.defer(on_leadership);
}

void Node::log_topology() {
  if (topology.current() == nullptr || logged_ == topology.version()) return;
  logged_ = topology.version();
  const Topology& now = *topology.current();
  const bool was_alone = std::exchange(was_alone_, false);
  const Shard* own = now.find_shard_at(self);
  if (own == nullptr) {
    return log::warn("topology {} does not list {}: this server serves no slots{}", now.version.text(),
                     self.text(), was_alone ? "; is --advertise right?" : "");
  }
  // Those that it serves already may be fewer: the shard's log is being read, or keys are on their way.
  log::info("topology {}: shard '{}', {} of {} slots", now.version.text(), own->name, now.slots_of(own->name),
            kSlotCount);
  const control::Part part = part_of(now, identity());
  if (part == control::Part::kNeedsLog) {
    // It would serve the shard from empty memory.
    log::error(
        "shard '{}' is durable, but this server was started without a data directory and serves nothing: "
        "start it with --data-dir",
        own->name);
  } else if (part == control::Part::kMisplaced) {
    log::error(
        "the topology lists this server for shard '{}', but it holds the data of another shard and serves "
        "nothing: remove it from servers.json, or move {} away and restart it",
        own->name, options.data_dir);
  }
  if (!options.name.empty() && options.name != own->name) {
    log::warn("this server was started with --name {}, but the topology calls its shard '{}'", options.name,
              own->name);
  }
}

}  // namespace ringhold
