#include "tests/sim/scenario/traffic.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cluster/upstream/limits.h"
#include "common/base/slot.h"
#include "dataserver/replica/kept_read_limits.h"
#include "dataserver/replica/replicated_store.h"
#include "tests/sim/load/resp_client.h"
#include "tests/sim/world/memory_caps.h"

namespace ringhold::sim {

namespace {

using std::chrono::microseconds;

// Clients are near their servers, whatever lies between those.
constexpr Weather kWeatherOfClients{.window_bytes = 4 * limits::kMiB};
// Longer than a client's deadline, and than a stamp that waits for room.
constexpr auto kLastRepliesBound = std::chrono::milliseconds(Crowd::kStampTimeMaxMs + 5000);

// A calm stretch at the end of another scenario has the default weather.
Weather weather_of_traffic(const Plan& plan) {
  return plan.has_traffic ? plan.weather : Weather{};
}

// Writes wait for reads at servers of an older release, and where even small replies are not kept.
bool is_paced(const Plan& plan) {
  return plan.checks_pace && plan.first_level == kOwnLevel && limits::kept_read_bytes_max >= 4 * limits::kKiB;
}

// A round trip, and the mean time of an operation on a disk: a command may also wait for one that is no
// commit, such as the beginning of a snapshot.
microseconds tick_time_of(const Plan& plan) {
  constexpr microseconds kUsualDiskTimeMax{5000};
  return microseconds(2 * (weather_of_traffic(plan).delay_max_us + kWeatherOfClients.delay_max_us)) +
         std::max(plan.disk_time_max, kUsualDiskTimeMax) / 2;
}

}  // namespace

std::vector<KnobRow> knobs_of_traffic(const Plan& plan) {
  using limits::kKiB;
  SimRng rng(plan.seed, "knobs of traffic");
  std::vector<KnobRow> rows = {{"busy_clients_per_link", limits::busy_clients_per_link, 1}};
  if (plan.large_bytes == 0) {
    rows.push_back({"move_piece_bytes", limits::move_piece_bytes, 500});
    return rows;
  }
  if (rng.one_in(2)) rows.push_back({"kept_read_bytes_max", limits::kept_read_bytes_max, 4 * kKiB});
  if (rng.one_in(3)) return rows;
  rows.push_back({"ordinary_command_bytes_max", limits::ordinary_command_bytes_max, 128 * kKiB});
  rows.push_back({"reply_records_bytes_max", memory_caps.reply_records_bytes_max, limits::kMiB});
  rows.push_back({"unacknowledged_bytes_max", limits::unacknowledged_bytes_max, 16 * kKiB});
  return rows;
}

Traffic::Traffic(SimWorld& world, SimCluster& cluster, const FileEditor& editor, const Plan& plan,
                 JobLedger& jobs)
    : world_(world),
      cluster_(cluster),
      plan_(plan),
      process_(world.add_process({.name = "traffic", .host = "10.0.7.1"})),
      clock_(world.now(), tick_time_of(plan)),
      referee_(clock_, {plan.has_traffic && plan.faults.one_at_a_time, weather_of_traffic(plan).window_bytes,
                        [&world](const std::string& why) {
                          if (world.violations().empty()) world.violation(why);
                        }}),
      stage_{process_.add_loop("main"),
             referee_,
             jobs,
             {},
             [this](const std::string& key, Database database) { return leader_of(key, database); },
             [&cluster, &editor](const Address& address) {
               return std::any_of(cluster.servers().begin(), cluster.servers().end(),
                                  [&](const auto& server) {
                                    return server.address == address && is_listed(editor.wanted(), server);
                                  });
             },
             [this] {
               const TopologyPtr topology = topology_now();
               return topology != nullptr && !topology->has_one_owner();
             }} {
  for (const SimProxy& proxy : cluster.proxies()) stage_.proxies.push_back(proxy.address);
  world.fabric().set_weather_of(process_, kWeatherOfClients);
}

Traffic::~Traffic() = default;

void Traffic::load_ballast() {
  constexpr std::uint32_t kKeysAtOnce = 50;
  const std::string value(limits::move_piece_bytes, 'b');
  RespClient client;
  std::size_t sent = 0;
  world_.run_on(stage_.loop, [&] {
    client.stream = stage_.loop.world().network.connect(stage_.proxies.front(), Protocol::kRedis, client);
  });
  world_.run_for(std::chrono::milliseconds(5));
  for (std::uint32_t first = 0; first < plan_.ballast_keys; first += kKeysAtOnce) {
    world_.run_on(stage_.loop, [&] {
      // Most of them are in the database that most clients use.
      const std::uint32_t turn = first / kKeysAtOnce;
      const std::uint32_t database =
          turn % 4 == 3 ? turn % (Crowd::kLastDatabase + 1) : Crowd::favourite_of(plan_.seed).number;
      client.send({"SELECT", std::to_string(plan_.has_long_moves ? 0 : database)});
      for (std::uint32_t i = 0; i < kKeysAtOnce; ++i)
        client.send({"SET", fmt::format("b{}", first + i), value});
    });
    sent += kKeysAtOnce + 1;
    world_.run_until([&] { return client.replies.size() == sent; }, kLastRepliesBound);
  }
  if (static_cast<std::size_t>(std::count(client.replies.begin(), client.replies.end(), "+OK\r\n")) != sent)
    referee_.complain("the first keys were not all written, though nothing has failed");
  world_.run_on(stage_.loop, [&] { client.stream.reset(); });
}

SimProcess& Traffic::start() {
  const CrowdOptions options{
      .large_bytes = plan_.has_traffic ? plan_.large_bytes : 0,
      .is_durable = plan_.replicas > 0,
      .is_paced = is_paced(plan_),
      .sparse_percent = plan_.faults.hung_disks > 0 || plan_.has_long_moves ? 60U : 20U};
  world_.run_on(stage_.loop, [&] { crowd_ = std::make_unique<Crowd>(stage_, options); });
  crowd_text_ = crowd_->text();
  if (plan_.has_traffic && SimRng(plan_.seed, "administrators").one_in(3)) add_administrators();
  watch();
  return process_;
}

// Snapshots, and transfers of leadership.
void Traffic::add_administrators() {
  SimLoop& loop =
      world_.add_process({.name = "admin", .host = "10.0.6.1", .role = Role::kAdmin}).add_loop("main");
  world_.run_on(loop, [&] {
    for (const SimServer& server : cluster_.servers()) {
      administrators_.push_back(std::make_unique<Administrator>(loop, server.address,
                                                                cluster_.peers_of(server),
                                                                /*may_disturb=*/false));
    }
  });
  administration_ = &loop;
}

void Traffic::watch() {
  if (crowd_ == nullptr) return;
  std::vector<CommitClock::Log> logs;
  bool has_changed = false;
  const auto raise = [&has_changed](std::uint64_t& highest, std::uint64_t now) {
    has_changed = has_changed || now > highest;
    highest = std::max(highest, now);
  };
  for (const SimServer& server : cluster_.servers()) {
    if (!server.program) continue;
    if (const TopologyPtr topology = server.program->topology()) raise(epoch_, topology->version.epoch.value);
    const raft::Core* core = server.program->replica().core;
    if (core == nullptr || !core->is_leader()) continue;
    raise(terms_[server.shard], core->term().value);
    logs.push_back({server.shard, core->log().last_index().value, core->commit().value});
  }
  if (has_changed) referee_.record_change(world_.now());
  clock_.observe(world_.now(), logs);
  world_.after(tick_time_of(plan_) / 4, [this] { watch(); });
}

TopologyPtr Traffic::topology_now() const {
  const SimProxy& proxy = cluster_.proxies().front();
  return proxy.program ? proxy.program->topologies().front() : nullptr;
}

Address Traffic::leader_of(const std::string& key, Database database) const {
  const SimProxy& proxy = cluster_.proxies().front();
  const TopologyPtr topology = topology_now();
  const Slot slot = slot_of(key, database);
  if (topology == nullptr || !topology->has_owner(slot)) return proxy.address;
  for (const SimServer& server : cluster_.servers()) {
    if (!server.program || server.shard != topology->owner(slot).name) continue;
    const raft::Core* core = server.program->replica().core;
    if (plan_.replicas == 0 || (core != nullptr && core->is_leader())) return server.address;
  }
  return proxy.address;
}

void Traffic::stop() {
  stage_.is_over = true;
  if (administration_ != nullptr) world_.run_on(*administration_, [this] { administrators_.clear(); });
  const MonoTime end = world_.now() + kLastRepliesBound;
  const auto is_over = [this] { return crowd_->who_waits().empty() && stage_.jobs.check().empty(); };
  while (world_.violations().empty() && !is_over() && world_.now() < end)
    world_.run_for(std::chrono::milliseconds(20));
  if (const std::string lost = stage_.jobs.check(); !lost.empty()) referee_.complain(lost);
  if (const std::string name = crowd_->who_waits(); !name.empty())
    referee_.complain(name + " still waits long after the last fault");
  world_.run_on(stage_.loop, [this] { crowd_.reset(); });
  if (plan_.has_traffic && !plan_.has_faults() && plan_.edit_interval_ms == 0) check_receipts();
}

// A proxy acknowledges what it has. Only a move leaves copies of a reply that no receipt reaches.
void Traffic::check_receipts() {
  const auto keeps_job = [](const SimServer& server) {
    if (!server.program || server.program->replica().core == nullptr) return false;
    for (const auto& [id, session] : server.program->replica().state->shard().records().sessions()) {
      const auto is_large = [](const auto& record) { return record.reply.size() > limits::kSmallReplyBytes; };
      if (session.kind == SessionKind::kWakeup &&
          std::any_of(session.records.begin(), session.records.end(), is_large))
        return true;
    }
    return false;
  };
  const auto are_acknowledged = [&] {
    return std::none_of(cluster_.servers().begin(), cluster_.servers().end(), keeps_job);
  };
  if (!world_.run_until(are_acknowledged, 3 * limits::kAcknowledgeAfter))
    referee_.complain("a shard still keeps a job that its worker got long ago");
}

std::string Traffic::describe() const {
  const Referee::Stats& stats = referee_.stats();
  return fmt::format("{}; {} errands, {} failed, {} timed, the plain ones within {} commits", crowd_text_,
                     stats.errands, stats.errors, stats.timed, stats.plain_commits_max);
}

}  // namespace ringhold::sim
