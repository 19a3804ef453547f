#include "tests/sim/scenario/cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "common/base/work_count.h"
#include "common/process/run_id.h"
#include "dataserver/replica/replicated_store.h"
#include "dataserver/replica/slot_locks.h"
#include "tests/sim/raft/state_hash.h"
#include "tests/sim/world/memory_caps.h"

namespace ringhold::sim {

namespace {
// How long SIGTERM may take: what is in flight has a deadline, and a peer that does not read is cut off.
constexpr auto kStopBound = std::chrono::seconds(12);

// No client of a cluster of caches names keys in this many slots.
constexpr std::size_t kNamedSlotsMax = 100;

bool holds_lock_on_all_keys(const DataServer& program) {
  return std::ranges::any_of(program.replica().locks->locks(), [](const auto& one) {
    const LockClaim& claim = one.second->claim;
    return claim.keys.empty() && claim.slots.size() > kNamedSlotsMax;
  });
}

// Compaction takes no simulated time, so a run is the same without it unless somebody kept a pointer.
void compact_sometimes(SimLoop& loop, DataServer& program, SimRng& rng) {
  if (!rng.one_in(64)) return;
  const std::uint64_t work_ns = counted_work_ns;
  SimLoop* const outer = loop.sim().enter_loop(&loop);
  program.relocate_blocks(1 + rng.below(rng.one_in(4) ? 512 : 16));
  loop.sim().enter_loop(outer);
  counted_work_ns = work_ns;
}

class SimDiskProbe final : public ProcessProbe {
 public:
  explicit SimDiskProbe(const SimFiles& files) : files_(files) {}
  ProcessUsage usage() const override { return {}; }
  std::uint64_t allocated_bytes() const override { return 0; }
  OpenFiles open_files() const override { return {}; }
  ProcessNames names() const override { return {}; }
  std::optional<DiskSpace> disk() const override {
    constexpr std::size_t kSizeBytes = 100'000 * limits::kMiB;
    return DiskSpace{files_.fitting(kSizeBytes), kSizeBytes};
  }

 private:
  const SimFiles& files_;
};

ProcessOptions node(const std::string& name, const std::string& host, SimRng& rng) {
  return {.name = name, .host = host, .role = Role::kNode, .wall_skew_ms = rng.between(-200, 200)};
}

// Null: it does not run, or is no replica.
const raft::Core* core_of(const SimServer& server) {
  return server.program ? server.program->replica().core : nullptr;
}

// Empty if each database that is `wanted` at a shard is there.
std::string misplaced_database(const Topology& topology, const std::vector<ShardSpec>& wanted) {
  for (const ShardSpec& spec : wanted) {
    for (const std::uint8_t number : spec.databases) {
      const Slot home{static_cast<std::uint16_t>(first_slot(Database{number}))};
      if (!topology.has_owner(home) || topology.owner(home).name != spec.name)
        return fmt::format("database {} is not on shard {}", number, spec.name);
    }
  }
  return {};
}

}  // namespace

bool is_listed(const std::vector<ShardSpec>& wanted, const SimServer& server) {
  return std::any_of(wanted.begin(), wanted.end(), [&server](const ShardSpec& spec) {
    return spec.name == server.shard &&
           std::find(spec.replicas.begin(), spec.replicas.end(), server.address) != spec.replicas.end();
  });
}

SimCluster::SimCluster(SimWorld& world, const Plan& plan, OwnershipLog& ownership)
    : world_(world), plan_(plan), ownership_(ownership) {
  SimRng rng(plan.seed, "cluster");
  const std::uint32_t of_each = plan.servers_per_shard();
  for (std::uint32_t i = 0; i < (plan.servers + plan.shard_spares) * of_each + plan.spares; ++i) {
    SimServer server;
    server.name = fmt::format("d{}", i);
    const std::string ip = fmt::format("10.{}.1.{}", i / 250, i % 250 + 1);
    server.address = {plan.has_names ? server.name + ".test" : ip, 9501};
    if (plan.has_names) world.fabric().set_name(server.address.host, ip);
    server.shard = plan.short_form ? server.address.text() : server.name;
    if (plan.replicas > 0) server.shard = fmt::format("s{}", i / of_each);
    server.machine = fmt::format("m{}", i % of_each);
    // Transactions across shards are to meet shards of two levels.
    server.level = plan.is_untagged && i >= of_each ? kOwnLevel : plan.first_level;
    server.process = &world.add_process(node(server.name, ip, rng));
    server.process->files().faults().slow = plan.disk_time_max;
    servers_.push_back(std::move(server));
  }
  for (std::uint32_t i = 0; i < plan.proxies; ++i) {
    SimProxy proxy;
    proxy.name = fmt::format("p{}", i);
    proxy.address = {fmt::format("10.0.2.{}", i + 1), 9443};
    if (plan.hosts_proxies) {
      // Faults are recorded by the names of processes.
      proxy.name = servers_.at(i).name;
      proxy.process = servers_.at(i).process;
      proxy.address.host = proxy.process->host();
    } else {
      proxy.process = &world.add_process(node(proxy.name, proxy.address.host, rng));
    }
    proxy.loops.push_back(proxy.name + "/control");
    for (std::uint32_t w = 0; w < plan.workers; ++w)
      proxy.loops.push_back(fmt::format("{}/worker{}", proxy.name, w));
    if (i == 0 && !plan.users_file.empty()) proxy.process->files().write(kUsersFile, plan.users_file);
    proxies_.push_back(std::move(proxy));
  }
}

SimCluster::~SimCluster() {
  world_.start_or_end([this] {
    for (SimProxy& proxy : proxies_) proxy.program.reset();
    for (SimServer& server : servers_) server.program.reset();
  });
}

SimProxy* SimCluster::proxy_in(const SimServer& server) {
  const auto found = std::ranges::find(proxies_, server.process, &SimProxy::process);
  return found != proxies_.end() ? &*found : nullptr;
}

SimServer* SimCluster::host_of(const SimProxy& proxy) {
  const auto found = std::ranges::find(servers_, proxy.process, &SimServer::process);
  return found != servers_.end() ? &*found : nullptr;
}

void SimCluster::start(SimServer& server) {
  SimProxy* const proxy = proxy_in(server);
  SimLoop& loop = server.process->add_loop("main");
  const bool named = plan_.proxies > 0 && server.is_named;
  server.is_ready = false;
  ownership_.started(server.name, server.address, named);
  server.process->after_turn = [this, &server, &loop, proxy,
                                rng = SimRng(world_.seed(), loop.name() + "/compaction")]() mutable {
    if (!server.program) return;
    if (proxy != nullptr) observe(*proxy);
    compact_sometimes(loop, *server.program, rng);
    ownership_.observe_server(server.name, server.program->topology());
    if (plan_.replicas == 0)
      ownership_.observe_lock_on_all_keys(server.name, holds_lock_on_all_keys(*server.program));
    compare_state(server);
    check_first_keys(server);
    if (check_turn) check_turn(server);
    if (after_turn) after_turn(server);
  };
  world_.start_or_end([&] {
    world_.run_on(loop, [&] {
      DataServerOptions options;
      options.addr = {server.process->host(), server.address.port};
      options.advertise = server.address;
      if (named) options.name = server.shard;
      if (plan_.has_distinct_ids) options.first_client_id = draw_first_client_id(loop.world().rng);
      options.max_memory = plan_.max_memory;
      options.memory_limits = memory_limits_for(server.buffer_memory, memory_caps);
      options.eviction = plan_.eviction;
      if (plan_.backups) options.backup_file = kBackupFile;
      options.backup_interval = plan_.backup_interval;
      if (plan_.replicas > 0) {
        options.data_dir = "data";
        if (plan_.measures_disks) options.probe = std::make_shared<SimDiskProbe>(server.process->files());
        options.join = server.join;
        options.bootstrap = server.bootstrap;
        options.snapshot_log_bytes = plan_.snapshot_log_bytes;
        options.archive_log_bytes_max = plan_.archive_log_bytes_max;
        options.level = server.level;
        options.zone = server.zone;
        options.leader_zones = server.leader_zones;
        if (plan_.shares_machines()) options.machine = server.machine;
      }
      if (proxy != nullptr) {
        server.local = std::make_unique<LocalNetwork>(loop.world());
        server.local->add_alias(server.address, options.addr);
        loop.disk().may_sync_on_loop = [&server] {
          return server.program && server.program->is_lone_replica();
        };
      }
      server.program =
          std::make_unique<DataServer>(proxy != nullptr ? server.local->world() : loop.world(), options);
      const auto complain = [this, &server](const std::string& why) {
        // A server that cannot become a replica for lack of room ends, and says so.
        if (why.find("identity.new cannot be written: No space") != std::string::npos)
          return restart_later(server, server.process->life());
        world_.violation(fmt::format("{} cannot go on: {}", server.name, why));
      };
      server.program->on_fault(complain);
      const auto started = server.program->start([complain, &server](const Result<void>& ready) {
        server.is_ready = ready.ok();
        if (!ready.ok()) complain(ready.error().message);
      });
      if (!started.ok()) world_.violation(server.name + " does not start: " + started.error().message);
    });
  });
  if (proxy != nullptr && !start_proxy(*proxy, loop, server.local->world(), {server.local->world()}))
    world_.violation("the proxy in " + server.name + " does not start");
}

bool SimCluster::start(SimProxy& proxy) {
  if (SimServer* host = host_of(proxy)) {
    if (!host->program) start(*host);
    return true;
  }
  SimLoop& control = proxy.process->add_loop("control");
  std::vector<World> workers;
  workers.reserve(plan_.workers);
  for (std::uint32_t w = 0; w < plan_.workers; ++w) {
    workers.push_back(proxy.process->add_loop(fmt::format("worker{}", w)).world());
  }
  proxy.process->after_turn = [this, &proxy] { observe(proxy); };
  const bool ok = start_proxy(proxy, control, control.world(), std::move(workers));
  if (!ok) crash(proxy, CrashMode::kReset);
  return ok;
}

bool SimCluster::start_proxy(SimProxy& proxy, SimLoop& loop, World control, std::vector<World> workers) {
  bool ok = false;
  world_.start_or_end([&] {
    world_.run_on(loop, [&] {
      ProxyOptions options;
      options.addr = proxy.address;
      options.servers_file = kServersFile;
      if (&proxy == &proxies_.front() && !plan_.users_file.empty()) options.acl_file = kUsersFile;
      if (plan_.has_distinct_ids) options.first_client_id = draw_first_client_id(control.rng);
      options.conns = plan_.conns;
      if (!plan_.delays_spare_links) options.spare_links_within = {};
      proxy.program = std::make_unique<Proxy>(control, std::move(workers), options);
      ok = proxy.program->start().ok();
    });
  });
  return ok;
}

// Replicas that have applied the same entries hold the same.
void SimCluster::compare_state(SimServer& server) {
  const std::uint64_t every = plan_.entries_per_comparison;
  const DataServer::ReplicaView view = server.program->replica();
  if (view.core == nullptr || view.core->applied().value / every == server.compared / every) return;
  // An entry that comes in parts has run ahead on the leader since before its first part.
  if (view.state->is_ahead() || view.state->is_busy()) return;
  server.compared = view.core->applied().value;
  const Store* hidden = view.moves->hidden_keys();
  const std::uint64_t moves = std::hash<SlotSet>()(view.moves->served()) ^
                              (hidden == nullptr || hidden->size() == 0 ? 0 : hash_of_state(*hidden, 0));
  const std::array held = {
      hash_of_state(*view.store, view.log_time),
      std::uint64_t{plan_.keeps_layout_replies ? view.state->shard().records().size() : view.reply_bytes},
      moves};
  const auto [known, is_first] = states_.try_emplace({server.shard, server.compared}, State{held});
  State& first = known->second;
  if (is_first && plan_.mixed_clients > 0) first.keys = hashes_of_keys(*view.store, view.log_time);
  if (first.hashes == held) return;
  const std::string keys = first.keys.empty()
                               ? "keys"
                               : name_differing_key(first.keys, hashes_of_keys(*view.store, view.log_time));
  const std::string what = first.hashes[0] != held[0]   ? keys
                           : first.hashes[1] != held[1] ? "replies"
                                                        : "moves";
  world_.violation(fmt::format("{} holds something else than another replica of shard {} after entry {}: {}",
                               server.name, server.shard, server.compared, what));
}

// A shard's founder begins as its only voter. Its first key must not be on fewer disks than the file
// promises.
void SimCluster::check_first_keys(const SimServer& server) {
  const DataServer::ReplicaView view = server.program->replica();
  if (view.core == nullptr || !view.core->is_leader()) return;
  const Id128 id = server.program->shard_id();
  if (formed_shards_.contains(id)) return;
  const TopologyPtr topology = server.program->topology();
  const Shard* listed = topology == nullptr ? nullptr : topology->find_shard(id);
  const std::size_t copies = view.core->membership().quorum();
  if (listed == nullptr ? view.store->size() > 0 : 2 * copies > listed->replicas.size()) {
    formed_shards_.insert(id);
  } else if (view.store->size() > 0) {
    world_.violation(fmt::format("{} has keys that only {} of the {} replicas of its new shard need to have",
                                 server.name, copies, listed->replicas.size()));
  }
}

std::string SimCluster::incomplete_shard(const std::vector<ShardSpec>& wanted) const {
  if (plan_.replicas == 0) return {};
  std::map<std::string, std::uint64_t> applied;
  std::map<std::string, std::size_t> replicas;
  for (const ShardSpec& spec : wanted) replicas[spec.name] = spec.replicas.size();
  std::map<std::string, int> leaders;
  for (const SimServer& server : servers_) {
    if (!is_listed(wanted, server)) continue;
    const auto view = server.program ? server.program->replica() : DataServer::ReplicaView{};
    if (view.core == nullptr) return server.name + " is no replica yet";
    const raft::Membership& members = view.core->membership();
    if (members.voters() != replicas[server.shard] || members.members().size() != members.voters() ||
        !members.has_voter(view.core->self()))
      return server.name + " does not know all replicas as voters";
    if (view.core->is_leader()) ++leaders[server.shard];
    const auto [known, is_first] = applied.try_emplace(server.shard, view.core->applied().value);
    if (known->second != view.core->applied().value) return server.name + " has not applied what others have";
  }
  return leaders.size() == wanted.size() ? std::string() : "a shard has no leader";
}

std::vector<Address> SimCluster::peers_of(const SimServer& server) const {
  std::vector<Address> peers;
  for (const SimServer& other : servers_) {
    if (other.shard == server.shard && &other != &server) peers.push_back(other.address);
  }
  return peers;
}

bool SimCluster::is_led(const std::string& shard) const {
  return std::any_of(servers_.begin(), servers_.end(), [&shard](const SimServer& server) {
    const raft::Core* core = core_of(server);
    return server.shard == shard && core != nullptr && core->is_leader();
  });
}

int SimCluster::leaders_apart(const std::vector<ShardSpec>& wanted) const {
  std::map<std::string, int> leaders;
  for (const SimServer& server : servers_) {
    const raft::Core* core = core_of(server);
    if (is_listed(wanted, server)) leaders[server.machine] += core != nullptr && core->is_leader() ? 1 : 0;
  }
  const auto [fewest, most] = std::minmax_element(
      leaders.begin(), leaders.end(), [](const auto& a, const auto& b) { return a.second < b.second; });
  return most->second - fewest->second;
}

bool SimCluster::logs_are_of(ReleaseLevel level, const std::vector<ShardSpec>& wanted) const {
  return std::all_of(servers_.begin(), servers_.end(), [&](const SimServer& server) {
    return !is_listed(wanted, server) || (server.program && server.program->replica().log_level == level);
  });
}

raft::Membership SimCluster::members_of(const std::string& shard) const {
  const raft::Core* best = nullptr;
  for (const SimServer& server : servers_) {
    const raft::Core* core = core_of(server);
    if (server.shard != shard || core == nullptr) continue;
    if (best == nullptr || core->commit() > best->commit()) best = core;
  }
  return best == nullptr ? raft::Membership() : best->membership();
}

std::string SimCluster::describe_replicas() const {
  std::string text;
  for (const SimServer& server : servers_) {
    if (plan_.replicas == 0 || !server.program) continue;
    text += fmt::format("  {} at {}: ", server.name, server.address.text());
    const raft::Core* core = server.program->replica().core;
    if (core == nullptr) {
      text += "no replica\n";
      continue;
    }
    text += fmt::format("{} of term {}, commit {}, applied {}, members of {}:", role_name(core->role()),
                        core->term().value, core->commit().value, core->applied().value,
                        core->log().membership_index().value);
    for (const raft::Member& member : core->membership().members())
      text +=
          fmt::format(" {}{}", member.address, member.role == raft::MemberRole::kLearner ? " (learner)" : "");
    text += "\n";
  }
  return text;
}

// As a service manager would, unless that life of the process has ended meanwhile.
void SimCluster::restart_later(SimServer& server, std::uint32_t life) {
  world_.after(std::chrono::milliseconds(200), [this, &server, life] {
    if (server.process->life() != life) return;
    if (server.process->holds()) return restart_later(server, life);
    crash(server, CrashMode::kReset);
    start(server);
  });
}

void SimCluster::crash(SimServer& server, CrashMode mode) {
  if (server.program != nullptr) {
    server.differences += server.program->replica().differences;
    server.unreadable_snapshots += server.program->replica().unreadable_snapshots;
  }
  server.process->crash(mode, [&] {
    if (SimProxy* proxy = proxy_in(server)) proxy->program.reset();
    server.program.reset();
    server.local.reset();
  });
  server.level = plan_.upgrades ? kNextLevel : std::max(server.level, kOwnLevel);
  ownership_.crashed(server.name);
}

void SimCluster::crash(SimProxy& proxy, CrashMode mode) {
  if (SimServer* host = host_of(proxy)) return crash(*host, mode);
  proxy.process->crash(mode, [&] { proxy.program.reset(); });
}

void SimCluster::upgrade_older_servers() {
  for (SimServer& server : servers_) {
    if (server.level >= kOwnLevel) continue;
    crash(server, CrashMode::kReset);
    start(server);
  }
}

void SimCluster::observe(SimProxy& proxy) {
  if (!proxy.program) return;
  const auto topologies = proxy.program->topologies();
  for (std::size_t i = 0; i < topologies.size(); ++i) {
    ownership_.observe_proxy(proxy.loops[i], proxy.process->life(), topologies[i]);
  }
}

std::string SimCluster::disagreement(const std::vector<ShardSpec>& wanted) const {
  TopologyPtr first;
  const auto problem = [&](const std::string& who, const TopologyPtr& topology) -> std::string {
    if (topology == nullptr) return who + " knows no topology";
    if (first == nullptr) first = topology;
    if (topology->version != first->version || topology->cluster != first->cluster) {
      return fmt::format("{} goes by topology {}, another process by {}", who, topology->version.text(),
                         first->version.text());
    }
    if (topology->slots_to_move() > 0)
      return fmt::format("{} slots have yet to move", topology->slots_to_move());
    if (!describe_difference(topology->specs(), wanted).empty())
      return fmt::format("{} goes by a topology that is not what servers.json says", who);
    return misplaced_database(*topology, wanted);
  };
  for (const SimProxy& proxy : proxies_) {
    if (!proxy.program) return proxy.name + " is not running";
    for (const TopologyPtr& topology : proxy.program->topologies()) {
      if (auto text = problem(proxy.name, topology); !text.empty()) return text;
    }
  }
  for (const SimServer& server : servers_) {
    // A server that is not part of the cluster need not know of it: a spare, or one that could not be reached
    // when it was removed. (What the latter still serves to those who ask it directly is no part of the
    // cluster's data.)
    if (!server.program || !is_listed(wanted, server)) continue;
    if (auto text = problem(server.name, server.program->topology()); !text.empty()) return text;
  }
  return {};
}

void SimCluster::stop_all() {
  std::size_t running = 0;
  const auto stop = [&](auto& program, SimProcess& process) {
    if (!program) return;
    ++running;
    world_.run_on(*process.loops().front(), [&] { program->stop([&running] { --running; }); });
  };
  for (SimProxy& proxy : proxies_) stop(proxy.program, *proxy.process);
  if (!world_.run_until([&] { return running == 0; }, kStopBound)) {
    world_.violation("a proxy does not stop");
    return;
  }
  for (SimServer& server : servers_) stop(server.program, *server.process);
  if (!world_.run_until([&] { return running == 0; }, kStopBound)) {
    world_.violation("a data server does not stop");
    return;
  }
  world_.start_or_end([this] {
    for (SimProxy& proxy : proxies_) proxy.program.reset();
    for (SimServer& server : servers_) server.program.reset();
  });
  world_.run_for(std::chrono::milliseconds(1));  // what they have put off
  for (SimProxy& proxy : proxies_) check_nothing_left(*proxy.process);
  for (SimServer& server : servers_) check_nothing_left(*server.process);
}

void SimCluster::check_nothing_left(const SimProcess& process) {
  const std::size_t watches = process.files().watches();
  if (process.live_streams() + process.live_timers() + watches == 0) return;
  world_.violation(
      fmt::format("{} is destroyed but has left {} streams, {} timers and {} file watches behind",
                  process.name(), process.live_streams(), process.live_timers(), watches));
}

}  // namespace ringhold::sim
