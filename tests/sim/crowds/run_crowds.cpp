#include "tests/sim/crowds/run_crowds.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <list>

#include "dataserver/replica/slot_locks.h"
#include "dataserver/replica/transaction_limits.h"
#include "tests/sim/crowds/crowd_archive.h"
#include "tests/sim/crowds/heavy_commands.h"
#include "tests/sim/everything/knobs.h"
#include "tests/sim/scenario/drain.h"

namespace ringhold::sim {

namespace {

enum class CrowdDrill : std::uint8_t {
  kCalm,
  kFailovers,
  kStandstill,
  kMoves,
  kUpgrade,
  kCuts,
  kHeavy,
  kChaos
};

// By the seed's last digit.
constexpr std::array kCrowdDrills = {CrowdDrill::kFailovers,  CrowdDrill::kCalm,  CrowdDrill::kFailovers,
                                     CrowdDrill::kStandstill, CrowdDrill::kMoves, CrowdDrill::kCalm,
                                     CrowdDrill::kUpgrade,    CrowdDrill::kCuts,  CrowdDrill::kHeavy,
                                     CrowdDrill::kChaos};

// Each request fits, but for RequestShape::kOversized; some dozen large ones together do not.
const KnobRow kCrowdKnobs[] = {
    {"durable_value_bytes_max", limits::durable_value_bytes_max, 200 * limits::kKiB},
    {"ordinary_command_bytes_max", limits::ordinary_command_bytes_max, 200 * limits::kKiB},
    {"transaction_reply_bytes_max", limits::transaction_reply_bytes_max, 200 * limits::kKiB},
};

// Queues get long, and replies take several pages.
const KnobRow kSmallGroupKnobs[] = {
    {"group_members_max", limits::group_members_max, 4},
    {"group_keys_max", limits::group_keys_max, 50},
    {"reply_page_bytes", limits::reply_page_bytes, 200},
};

void add_crowd_trouble(Plan& plan, CrowdDrill drill, SimRng& rng) {
  if (drill == CrowdDrill::kUpgrade) {
    plan.first_level = kOldestPeerLevel;
    plan.is_untagged = rng.one_in(2);  // then only the first shard is older
  }
  if (drill == CrowdDrill::kChaos)
    plan.faults = {.cut = rng.below(20),
                   .stall = rng.below(3),
                   .pause = rng.below(3),
                   .crash = rng.below(4),
                   .slow_disk = rng.below(2),
                   .restart = rng.below(3),
                   .failover = 1,
                   .interval_ms = rng.between(20, 200)};
  if (drill == CrowdDrill::kMoves || (drill == CrowdDrill::kChaos && rng.one_in(2))) {
    plan.edit_interval_ms = rng.between(100, 400);
    plan.shard_spares = plan.servers < 3 ? 1 : 0;
    plan.faults.at_edits = rng.one_in(2);
  }
  if (!rng.one_in(3)) plan.snapshot_log_bytes = static_cast<std::uint64_t>(rng.between(5'000, 100'000));
}

Plan make_crowds_plan(std::uint64_t seed, CrowdDrill drill) {
  SimRng rng(seed, "crowds");
  Plan plan;
  plan.seed = seed;
  plan.moves_slots = plan.has_distinct_ids = true;
  plan.spares = 0;
  plan.replicas = rng.one_in(drill == CrowdDrill::kFailovers ? 5 : 2) ? 1 : 3;
  plan.servers = static_cast<std::uint32_t>(rng.between(
      drill == CrowdDrill::kStandstill || drill == CrowdDrill::kCalm ? 3 : 2, plan.replicas == 1 ? 5 : 3));
  plan.proxies = static_cast<std::uint32_t>(rng.between(1, 2));
  plan.conns = static_cast<std::uint32_t>(rng.between(1, 3));
  plan.users_file = kCrowdUsersFile;
  plan.weather = {.delay_min_us = 50, .delay_max_us = rng.between(100, 500), .window_bytes = limits::kMiB};
  plan.entries_per_comparison = 64;
  // Where work is measured, snapshots would count as waste.
  plan.snapshot_log_bytes = 256 * limits::kMiB;
  if (drill != CrowdDrill::kCalm && drill != CrowdDrill::kHeavy) add_crowd_trouble(plan, drill, rng);
  if (drill == CrowdDrill::kCalm && seed % 50 == 35) plan.replicas = 0;
  // Then requests wait in line for longer than their deadline.
  if (drill == CrowdDrill::kCalm && rng.one_in(3))
    plan.disk_time_max = std::chrono::milliseconds(rng.between(10, 25));
  if (drill == CrowdDrill::kFailovers && rng.one_in(3))
    plan.disk_time_max = std::chrono::milliseconds(rng.between(20, 80));
  return plan;
}

CrowdPromises promises_of(CrowdDrill drill, const Plan& plan) {
  const bool is_steady = drill == CrowdDrill::kCalm || drill == CrowdDrill::kStandstill;
  return {.no_errors = is_steady || (drill == CrowdDrill::kMoves && !plan.has_faults()),
          .exact_answers = drill == CrowdDrill::kCalm,
          .short_waits = is_steady && plan.disk_time_max.count() == 0};
}

class CrowdsRun {
 public:
  CrowdsRun(const RunOptions& options, CrowdDrill drill)
      : drill_(drill),
        site_(options, make_crowds_plan(options.seed, drill),
              /*skew_ms=*/drill == CrowdDrill::kCuts ? 0 : 100),
        rng_(site_.rng()),
        judge_(site_, promises_of(drill, site_.plan())) {}

  RunResult run(const RunOptions& options) {
    await_users_file(site_);
    const std::uint64_t slowdown = drill_ == CrowdDrill::kHeavy ? 1 : 1 + rng_.below(4);
    for (SimServer& server : servers()) server.process->slowdown = slowdown;
    for (SimProxy& proxy : site_.cluster().proxies()) proxy.process->slowdown = slowdown;
    const std::uint64_t terms = sum_of_terms();
    if (site_.going()) run_drill();
    if ((drill_ == CrowdDrill::kCalm || drill_ == CrowdDrill::kHeavy) && sum_of_terms() != terms)
      judge_.complain("term", "a shard has held an election, although its servers were merely busy");
    for (Burst& burst : bursts_) burst.finish();
    site_.settle();
    // A request that was refused must not take effect later.
    site_.world().run_for(ProxyOptions().deadline);
    for (Burst& burst : bursts_) burst.audit();
    bursts_.clear();
    if (site_.going() && options.checks_drain) check_nothing_left();
    return judge_.verdict(options.checks_pace);
  }

 private:
  std::vector<SimServer>& servers() { return site_.cluster().servers(); }
  TopologyPtr topology() { return site_.cluster().proxies().front().program->topologies().front(); }

  void run_drill() {
    switch (drill_) {
      case CrowdDrill::kCalm:
        return run_in_calm();
      case CrowdDrill::kFailovers:
        for (int i = 0; i < 3; ++i) run_with_strikes(add_burst(rng_.between(50, 250)), /*strikes=*/i + 1);
        return;
      case CrowdDrill::kStandstill:
        return stop_a_shard();
      case CrowdDrill::kMoves:
      case CrowdDrill::kChaos:
        return run_in_trouble();
      case CrowdDrill::kUpgrade:
        return upgrade();
      case CrowdDrill::kCuts: {
        Burst burst(site_, judge_, draw_burst_mix(rng_, 200));
        return drill_crowd_cuts(site_, burst, [&] { run_with_strikes(burst, rng_.between(0, 1)); });
      }
      case CrowdDrill::kHeavy:
        if (site_.plan().seed % 30 == 8) drill_costly_paths(site_, judge_);
        return drill_large_copy(site_, judge_);
    }
  }

  Burst& add_burst(std::int64_t requests, const RequestDraw::KeyTest& is_stopped = nullptr) {
    return bursts_.emplace_back(site_, judge_, draw_burst_mix(rng_, static_cast<std::size_t>(requests)),
                                is_stopped);
  }

  void run_in_calm() {
    const std::uint64_t seed = site_.plan().seed;
    add_burst(rng_.between(20, 150)).run_and_compare();
    if (seed % 5 == 0) return add_burst(300).run_and_compare();
    bursts_.emplace_back(site_, judge_, uniform_burst_mix(seed / 10, seed % 60 == 51 ? 2000 : 300))
        .run_and_compare();
  }

  void run_with_strikes(Burst& burst, std::int64_t strikes) {
    burst.start();
    for (; strikes > 0 && site_.going(); --strikes) {
      burst.run_a_little();
      site_.strike();
    }
    burst.finish();
    site_.settle();
  }

  // Exempt by docs/databases.md: "keys that it has locked on **other** shards get"
  // So the stopped shard is no request's home: it has neither a first key nor a hot one.
  void stop_a_shard() {
    const std::string shard = rng_.pick(servers()).shard;
    Burst& burst = add_burst(rng_.between(10, rng_.one_in(2) ? 40 : 300),
                             [&](const std::string& key) { return shard_of_key(site_, key) == shard; });
    burst.start(/*keeps_bystanders=*/true);
    if (!rng_.one_in(3)) burst.run_a_little();
    judge_.describe("shard " + shard + " stands still");
    for (SimServer& server : servers()) {
      if (server.shard == shard) server.process->pause();
    }
    site_.run_for_ms(600, 4000);
    burst.finish_without_stopped_shard();
    site_.note("it goes on");
    for (SimServer& server : servers()) server.process->resume();
  }

  // Each burst waits for a hand-over, if there are any, since both are short.
  void run_in_trouble() {
    std::vector<SimProcess*> clients(4);
    for (SimProcess*& process : clients) process = &add_burst(rng_.between(50, 200)).process();
    const auto is_moving = [this] {
      const TopologyPtr known = site_.cluster().proxies().front().program ? topology() : nullptr;
      return site_.plan().edit_interval_ms == 0 || (known != nullptr && known->slots_to_move() > 0);
    };
    site_.trouble(clients);
    for (Burst& burst : bursts_) {
      site_.world().run_until(is_moving, std::chrono::seconds(1));
      burst.start();
      burst.run_for(std::chrono::seconds(1));
    }
    site_.calm();
  }

  // A shard's level rises soon after its last server has started again.
  void upgrade() {
    for (std::size_t first = 0; first < servers().size() && site_.going(); first += site_.plan().replicas) {
      if (servers()[first].level == kOwnLevel) continue;
      Burst& burst = add_burst(rng_.between(40, 120));
      burst.start();
      for (SimServer& server : std::span(servers()).subspan(first, site_.plan().replicas)) {
        burst.run_a_little();
        site_.note("upgrade of " + server.name);
        site_.cluster().crash(server, CrashMode::kReset);
        site_.cluster().start(server);
      }
      burst.finish();
    }
    run_with_strikes(add_burst(150), 1);
  }

  std::uint64_t sum_of_terms() {
    std::uint64_t sum = 0;
    for (const SimServer& server : servers()) {
      if (const raft::Core* core = server.program->replica().core) sum += core->term().value;
    }
    return sum;
  }

  void check_nothing_left() {
    const std::vector<ShardSpec> shards = topology()->specs();
    const auto has_transactions = [&shards](const SimServer& server) {
      const SlotLocks* locks = is_listed(shards, server) ? server.program->replica().locks : nullptr;
      return locks != nullptr && (locks->any() || !locks->outcomes().empty());
    };
    if (std::ranges::any_of(servers(), has_transactions)) site_.world().run_for(std::chrono::seconds(5));
    if (std::ranges::any_of(servers(), has_transactions))
      site_.fail("a lock or an outcome remains, long after all clients have gone");
    // It waits for stamps to expire, which takes as many events as the bursts.
    if (rng_.one_in(4)) check_drain(site_.world(), site_.cluster(), shards);
  }

  CrowdDrill drill_;
  Site site_;
  SimRng& rng_;
  CrowdJudge judge_;
  std::list<Burst> bursts_;
};

}  // namespace

RunResult run_crowds_seed(const RunOptions& options) {
  const CrowdDrill drill = kCrowdDrills[options.seed % kCrowdDrills.size()];
  const ShrunkKnobs knobs(
      options.seed, drill == CrowdDrill::kHeavy ? std::span<const KnobRow>() : kCrowdKnobs, /*all=*/true);
  const bool is_timed =
      drill == CrowdDrill::kCalm || drill == CrowdDrill::kStandstill || drill == CrowdDrill::kHeavy;
  const ShrunkKnobs group_knobs(
      options.seed, is_timed || options.seed % 3 != 0 ? std::span<const KnobRow>() : kSmallGroupKnobs);
  RunResult result = CrowdsRun(options, drill).run(options);
  if (!knobs.text().empty()) result.plan += "; " + knobs.text();
  if (!group_knobs.text().empty()) result.plan += ", " + group_knobs.text();
  return result;
}

}  // namespace ringhold::sim
