// ringhold-sim: runs the real proxies and data servers in a simulated world, one seed after the other.
//
// Exit codes: 0 all runs kept the promises, 1 one did not (its seed is printed), 2 bad usage.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <unistd.h>

#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/cli/command_line.h"
#include "tests/sim/caches/run_caches.h"
#include "tests/sim/clients/scenarios.h"
#include "tests/sim/crowds/run_crowds.h"
#include "tests/sim/known_bugs.h"
#include "tests/sim/raft/run_raft.h"
#include "tests/sim/scenario/run.h"
#include "tests/sim/transfer/run_transfer.h"
#include "tests/sim/transfer/throttled.h"
#include "tests/sim/world/files.h"

namespace ringhold::sim {
namespace {

struct Scenario {
  std::string_view name;
  RunResult (*run)(const RunOptions&);
};

// In the order in which "all" runs them.
constexpr std::array<Scenario, 29> kScenarios = {{{"store", run_store_seed},
                                                  {"cluster", run_cluster_seed},
                                                  {"replicas", run_replicas_seed},
                                                  {"direct", run_direct_seed},
                                                  {"edits", run_edits_seed},
                                                  {"clocks", run_clocks_seed},
                                                  {"resize", run_resize_seed},
                                                  {"founding", run_founding_seed},
                                                  {"upgrades", run_upgrades_seed},
                                                  {"addresses", run_addresses_seed},
                                                  {"single", run_single_seed},
                                                  {"applications", run_applications_seed},
                                                  {"everything", run_everything_seed},
                                                  {"across", run_across_seed},
                                                  {"zones", run_zones_seed},
                                                  {"cuts", run_cuts_seed},
                                                  {"traffic", run_traffic_seed},
                                                  {"throttled", run_throttled_seed},
                                                  {"crowds", run_crowds_seed},
                                                  {"transfer", run_transfer_seed},
                                                  {"balance", run_balance_seed},
                                                  {"caches", run_caches_seed},
                                                  {"outages", run_outages_seed},
                                                  {"disks", run_disks_seed},
                                                  {"replies", run_replies_seed},
                                                  {"tenants", run_tenants_seed},
                                                  {"tracking", run_tracking_seed},
                                                  {"users", run_users_seed},
                                                  {"raft", run_raft_seed}}};

bool is_scenario(std::string_view name) {
  const auto has_name = [name](const Scenario& scenario) { return scenario.name == name; };
  return name == "all" || name == "large" || std::any_of(kScenarios.begin(), kScenarios.end(), has_name);
}

struct Options {
  std::string seed;
  std::string seeds;
  bool trace = false;
  bool verbose = false;
  std::string break_name;
  std::string scenario = "all";
  bool any_pace = false;
  bool no_drain = false;
  std::uint32_t shards = 10;
};

std::string replay_line(const Options& options, std::uint64_t seed, const std::string& program) {
  std::string more = options.break_name.empty() ? "" : " --break " + options.break_name;
  if (options.scenario != "all") more += " --scenario " + options.scenario;
  if (options.any_pace) more += " --any-pace";
  if (options.no_drain) more += " --no-drain";
  if (options.scenario == "large") more += fmt::format(" --shards {}", options.shards);
  return fmt::format("replay: {} --seed {}{} --verbose", program, seed, more);
}

// A broken invariant aborts in the middle of a run: then too the seed must be known.
std::string& abort_message() {
  static std::string text;
  return text;
}
extern "C" void on_abort(int /*signal*/) {
  const std::string& text = abort_message();
  [[maybe_unused]] const auto ignored = ::write(STDOUT_FILENO, text.data(), text.size());
  ::_exit(1);
}

// "3..17" or "3"
std::optional<std::pair<std::uint64_t, std::uint64_t>> parse_range(const std::string& text) {
  const std::size_t dots = text.find("..");
  const auto first = parse_uint64(text.substr(0, dots));
  const auto last = dots == std::string::npos ? first : parse_uint64(text.substr(dots + 2));
  if (!first || !last || *first > *last) return std::nullopt;
  return std::pair(*first, *last);
}

// Batches with scripts overlap only on slow disks, so the scenarios with many scripts get them in every third seed.
bool has_cloud_disks(std::string_view scenario, std::uint64_t seed) {
  constexpr std::array<std::string_view, 8> kWithScripts = {"replicas",   "direct", "single",  "applications",
                                                            "everything", "across", "traffic", "cuts"};
  return seed % 3 == 0 && std::ranges::contains(kWithScripts, scenario);
}

// What failed first counts; of all that ran, the figures are added up.
RunResult run_scenarios(const Options& options, std::uint64_t seed) {
  const RunOptions run{seed, options.verbose, options.trace ? stdout : nullptr, !options.any_pace,
                       !options.no_drain};
  if (options.scenario == "large") return run_large_seed(run, options.shards);
  RunResult all;
  for (const Scenario& scenario : kScenarios) {
    if (options.scenario != scenario.name && options.scenario != "all") continue;
    disk_time_min = has_cloud_disks(scenario.name, seed) ? kCloudDiskTimeMin : kLocalDiskTimeMin;
    all.add(scenario.run(run));
  }
  return all;
}

bool run_one(const Options& options, std::uint64_t seed, const std::string& program) {
  abort_message() = fmt::format("seed {}: FAILED: aborted\n{}\n", seed, replay_line(options, seed, program));
  const auto begin = std::chrono::steady_clock::now();
  const RunResult r = run_scenarios(options, seed);
  const std::chrono::duration<double> wall = std::chrono::steady_clock::now() - begin;
  if (options.verbose || !options.seed.empty()) {
    if (!r.plan.empty()) fmt::print("seed {}: {}\n", seed, r.plan);
    fmt::print(
        "seed {}: {:.1f} virtual s in {:.2f} s, {} events, {} requests ({} failed, excused: {}), {} "
        "faults, {} keys undecided\n",
        seed, r.virtual_seconds, wall.count(), r.events, r.requests, r.failed_requests, r.errors, r.faults,
        r.undecided_keys);
    fmt::print("seed {}: trace hash {:016x}\n", seed, r.trace_hash);
  }
  fmt::print("{}", r.table);
  if (!r.ok) fmt::print("seed {}: FAILED\n{}{}\n", seed, r.failure, replay_line(options, seed, program));
  std::fflush(stdout);
  return r.ok;
}

#ifdef RINGHOLD_BROKEN
// Switches the bug on. Returns an exit code if there is no such bug, or if only the list was asked for.
std::optional<int> apply_break(const std::string& name) {
  if (name == "list") {
    for (const KnownBug& bug : kKnownBugs) fmt::print("{:<26} {}\n", bug.name, bug.summary);
    return 0;
  }
  for (const KnownBug& bug : kKnownBugs) {
    if (bug.name != name) continue;
    active_bug = bug.name;
    return std::nullopt;
  }
  fmt::print(stderr, "ringhold-sim-broken: no bug is called '{}'; see --break list\n", name);
  return 2;
}
#endif

void declare(CommandLine& line, Options& options) {
  line.text("seed", options.seed, "Run this one");
  line.text("seeds", options.seeds, "Run A..B, both included, up to the first failure");
  line.text(
      "scenario", options.scenario,
      "What runs: cluster (proxies and caches), replicas (proxies and shards that keep a log), direct "
      "(the same, with clients that use the data servers themselves), edits (proxies again, while "
      "replicas come and go at bad moments), resize (the same, while shards come and go, and their slots "
      "move; also called slots), clocks (the same, with wrong clocks and slow disks), founding (the same, "
      "with shards that people have founded by hand), upgrades (the same, while servers are upgraded one "
      "at a time), addresses (the same, while servers swap their IP addresses), "
      "applications (the same, with clients of several databases, which edits move), everything "
      "(all commands, faults and edits at once, with shrunk limits), traffic (pipelines, queues and pools, "
      "whose progress is judged), crowds (hundreds of clients at once, and work that takes time), "
      "throttled (large shards on disks and links with a bandwidth), "
      "zones (everything in three zones, of which one should lead), "
      "transfer (backups, restores and "
      "imports), outages (refused writes whose replies are lost), disks (the same on full disks), "
      "replies (mixed pipelines while shards are down and slots are locked), "
      "balance (a full shard gets a smaller weight), "
      "caches (with backup files, through edits, crashes and new addresses), "
      "tenants (kept apart), tracking (clients that cache), users (rights that are withdrawn), "
      "store "
      "(one store and its backups), raft (the replicas of a shard by themselves), "
      "all, or large (what edits cost a cluster of many shards)");
  line.number("shards", options.shards, {2, limits::kShardsMax - 11}, "Of --scenario large: how many");
  line.flag("any-pace", options.any_pace,
            "Let each command of a pipeline cost a commit, and crowds starve, to see what else fails");
  line.flag("no-drain", options.no_drain,
            "Do not check that queues and tables drain, to see what else fails");
  line.flag("trace", options.trace, "Print every event, and what the programs log");
  line.flag("verbose", options.verbose, "Print what each seed stands for, and its figures");
#ifdef RINGHOLD_BROKEN
  line.text("break", options.break_name, "Bring one known bug back; 'list' shows them");
#endif
}

int run(int argc, char** argv) {
  const std::string program = argv[0];
  Options options;
  CommandLine line(
      "ringhold-sim",
      "Runs Ringhold's proxies and data servers in a simulated world: one seed, virtual time, faults.");
  declare(line, options);
  if (const auto exit_code = line.parse(argc, argv)) return *exit_code;
  if (options.scenario == "slots") options.scenario = "resize";
  if (!is_scenario(options.scenario))
    return line.usage_error(fmt::format("there is no scenario '{}'", printable(options.scenario)));
#ifdef RINGHOLD_BROKEN
  if (!options.break_name.empty()) {
    if (const auto exit_code = apply_break(options.break_name)) return *exit_code;
  }
#endif
  const auto range = parse_range(options.seed.empty() ? options.seeds : options.seed);
  if (!range) return line.usage_error("which runs? Say --seed N or --seeds A..B");
  std::signal(SIGABRT, on_abort);
  for (std::uint64_t seed = range->first;; ++seed) {
    if (!run_one(options, seed, program)) return 1;
    if (seed == range->second) break;
  }
  if (options.seed.empty()) fmt::print("{} runs, all kept the promises\n", range->second - range->first + 1);
  return 0;
}

}  // namespace
}  // namespace ringhold::sim

int main(int argc, char** argv) {
  return ringhold::sim::run(argc, argv);
}
