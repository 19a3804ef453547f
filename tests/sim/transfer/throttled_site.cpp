#include "tests/sim/transfer/throttled_site.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "dataserver/replica/replicated_store.h"
#include "tests/sim/load/resp_client.h"

namespace ringhold::sim {

namespace {

Plan make_throttled_plan(std::uint64_t seed, const ThrottledOptions& options) {
  Plan plan;
  plan.seed = seed;
  plan.servers = 1;
  plan.replicas = 3;
  plan.replica_spares = 1;
  plan.shard_spares = options.shard_spares;
  plan.spares = 0;
  plan.conns = 1;
  plan.moves_slots = true;
  plan.snapshot_log_bytes = limits::kSnapshotLogBytes / options.disk.snapshot_scale;
  plan.entries_per_comparison = 1024;
  plan.weather = {.window_bytes = 6 * limits::kMiB, .bytes_per_second = 1'250'000'000};
  return plan;
}

std::string incompressible_value(SimRng& rng, std::size_t bytes) {
  std::string value(bytes, '\0');
  for (std::size_t at = 0; at + sizeof(std::uint64_t) <= bytes; at += sizeof(std::uint64_t)) {
    const std::uint64_t word = rng.next();
    std::memcpy(&value[at], &word, sizeof(word));
  }
  return value;
}

}  // namespace

ThrottledSite::ThrottledSite(const RunOptions& run, const ThrottledOptions& options)
    : Site(run, make_throttled_plan(run.seed, options), 0), options_(options) {
  fill();
  run_for_ms(1000, 2000);
  for (SimServer& server : cluster().servers()) server.process->files().throttle.emplace(options.disk);
  writer_.emplace(*this).add([this](Visitors::Visitor& client) { write(client); });
}

void ThrottledSite::fill() {
  constexpr std::size_t kKeysAtOnce = 100;
  std::vector<Words> commands;
  for (std::size_t key = 1; key <= options_.keys && going(); ++key) {
    commands.push_back(
        {"SET", fmt::format("key:{}", key), incompressible_value(rng(), options_.value_bytes)});
    if (commands.size() == kKeysAtOnce || key == options_.keys) insist(std::exchange(commands, {}));
  }
}

void ThrottledSite::write(Visitors::Visitor& client) {
  client.ask({{"INCR", "writes"}}, [this, &client, began = world().now()](const Talker::Replies& replies) {
    latencies_.push_back(world().now() - began);
    if (replies[0].integer != ++writes_)
      fail(fmt::format("write {} is answered with {} {}", writes_, replies[0].integer, replies[0].text));
    client.rest(options_.write_pause_us / 2, options_.write_pause_us * 3 / 2);
  });
}

std::chrono::microseconds ThrottledSite::take_p99() {
  auto latencies = std::exchange(latencies_, {});
  if (latencies.empty()) {
    fail("no write was answered");
    return {};
  }
  std::sort(latencies.begin(), latencies.end());
  return latencies[latencies.size() * 99 / 100];
}

SimServer& ThrottledSite::find_replica(bool leads) {
  for (SimServer& server : cluster().servers()) {
    const raft::Core* core = server.program ? server.program->replica().core : nullptr;
    if (core != nullptr && is_listed(editor().wanted(), server) && core->is_leader() == leads) return server;
  }
  fail(leads ? "the shard has no leader" : "the shard has no follower");
  return cluster().servers().front();
}

SimServer& ThrottledSite::leader() {
  return find_replica(/*leads=*/true);
}

SimServer& ThrottledSite::follower() {
  return find_replica(/*leads=*/false);
}

double ThrottledSite::await(const std::string& what, const std::function<bool()>& done) {
  const std::uint64_t bytes = options_.keys * options_.value_bytes * options_.disk.snapshot_scale;
  const std::chrono::seconds bound(20 + 10 * bytes / options_.disk.bytes_per_second);
  const MonoTime began = world().now();
  while (going() && !done()) {
    if (world().now() - began > bound) fail(fmt::format("{} does not end within {} s", what, bound.count()));
    world().run_for(std::chrono::microseconds(options_.write_pause_us / 2));
  }
  const double took = std::chrono::duration<double>(world().now() - began).count();
  record(fmt::format("{}: {:.2f} s", what, took));
  return took;
}

void ThrottledSite::await_whole(const std::string& what) {
  await(what, [this] {
    return cluster().incomplete_shard(editor().wanted()).empty() &&
           cluster().disagreement(editor().wanted()).empty();
  });
}

void ThrottledSite::edit(const std::function<void(std::vector<ShardSpec>&)>& change) {
  std::vector<ShardSpec> shards = editor().wanted();
  change(shards);
  cluster().proxies().front().process->files().write(kServersFile, format_servers_file({shards}));
  editor().adopt(std::move(shards));
}

void ThrottledSite::begin_snapshot(const SimServer& server) {
  SimProcess& process = add_process("operator", Role::kAdmin);
  SimLoop& loop = process.add_loop("main");
  RespClient client;
  world().run_on(loop, [&] {
    client.stream = loop.world().network.connect(server.address, Protocol::kRedis, client);
    client.send({"BGSAVE"});
  });
  // It is refused if one is under way, which serves as well.
  if (!world().run_until([&] { return !client.replies.empty(); }, std::chrono::seconds(5)))
    fail("BGSAVE is not answered");
  process.crash(CrashMode::kReset, [&] { client.stream.reset(); });
}

void ThrottledSite::take_snapshots() {
  std::vector<std::pair<const ReplicatedStore*, std::uint64_t>> counts;
  for (const SimServer& server : cluster().servers()) {
    if (!going() || !server.program || !is_listed(editor().wanted(), server)) continue;
    const ReplicatedStore* state = server.program->replica().state;
    counts.emplace_back(state, state->snapshot_figures().done);
    begin_snapshot(server);
  }
  await("taking snapshots", [&] {
    return std::all_of(counts.begin(), counts.end(),
                       [](const auto& one) { return one.first->snapshot_figures().done > one.second; });
  });
}

RunResult ThrottledSite::result_with_table() {
  RunResult all = result();
  (all.ok ? all.table : all.failure) += table_;
  return all;
}

}  // namespace ringhold::sim
