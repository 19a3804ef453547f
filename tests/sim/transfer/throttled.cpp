#include "tests/sim/transfer/throttled.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <vector>

#include "dataserver/shard/limits.h"
#include "tests/sim/everything/knobs.h"
#include "tests/sim/transfer/throttled_site.h"
#include "tests/sim/transfer/tool.h"

namespace ringhold::sim {

namespace {

// The first one makes a new replica need a snapshot. The others keep a piece of a scaled file within a
// second.
#define KNOB(name) #name, limits::name
const KnobRow kThrottledKnobs[] = {
    {KNOB(log_memory_bytes), 2000},  {KNOB(snapshot_chunk_bytes), 250}, {KNOB(backup_read_bytes), 250},
    {KNOB(backup_chunk_bytes), 250}, {KNOB(archive_read_bytes), 250},   {KNOB(step_bytes), 250},
    {KNOB(step_window_bytes), 1000},
};
#undef KNOB

// The snapshot that the leader is sending; null if there is none.
const raft::SnapshotTransfer* running_transfer(ThrottledSite& site) {
  const SimServer& leader = site.leader();
  if (!site.going()) return nullptr;
  const raft::Core& core = *leader.program->replica().core;
  for (const raft::Member& member : core.membership().members()) {
    const raft::Progress* peer = core.progress(member.id);
    if (peer != nullptr && peer->transfer && peer->transfer->snapshot) return &*peer->transfer;
  }
  return nullptr;
}

// Lists the spare server in place of a follower. Returns the size of the snapshot that it is offered.
std::uint64_t begin_replacement(ThrottledSite& site) {
  const Address leaves = site.follower().address;
  site.edit([&](std::vector<ShardSpec>& shards) {
    std::erase(shards[0].replicas, leaves);
    shards[0].replicas.push_back(site.spare().address);
  });
  site.await("joining", [&] {
    const raft::SnapshotTransfer* transfer = running_transfer(site);
    return transfer != nullptr && transfer->in_flight_bytes > 0;
  });
  return site.going() ? running_transfer(site)->snapshot->bytes : 0;
}

// Until the spare server's disk has been asked for so many bytes of snapshots.
double await_snapshot_bytes(ThrottledSite& site, const std::string& what, std::uint64_t bytes) {
  return site.await(what, [&] { return site.spare().process->files().throttle->snapshot_bytes() >= bytes; });
}

void measure_write_latency(ThrottledSite& site) {
  site.run_for_ms(1000, 1000);
  const auto usual = site.take_p99();
  site.take_snapshots();
  const auto during = site.take_p99();
  site.record(fmt::format("p99 of writes: {} us, and {} us during snapshots", usual.count(), during.count()));
  if (during > 3 * usual) site.fail("snapshots delay writes too much");
}

void measure_transfer_rate(ThrottledSite& site) {
  Weather far = site.plan().weather;
  far.delay_min_us = far.delay_max_us = 15'000;
  if (site.plan().seed % 4 == 3) far.bytes_per_second = 50'000'000;
  site.world().fabric().set_weather_of(*site.spare().process, far);
  const std::uint64_t bytes = begin_replacement(site);
  const double rate =
      static_cast<double>(bytes) / std::max(await_snapshot_bytes(site, "sending", bytes), 1e-6);
  const auto possible = static_cast<double>(std::min(far.bytes_per_second, DiskSpeed().bytes_per_second));
  site.record(fmt::format("sent at {:.0f} of {:.0f} MB/s", rate / 1e6, possible / 1e6));
  if (rate < 0.7 * possible) site.fail("the snapshot travels too slowly");
  site.stop_writes();
  site.await_whole("loading");
  if (site.spare().process->files().throttle->snapshot_bytes() > bytes * 5 / 2)
    site.fail("the new replica has read its snapshot twice");
}

RunResult run_at_true_scale(const RunOptions& options) {
  const ShrunkKnobs knobs(options.seed, std::span(kThrottledKnobs).first(1), /*all=*/true);
  ThrottledSite site(options, {.keys = 2000, .value_bytes = 16'000, .write_pause_us = 4000});
  measure_write_latency(site);
  measure_transfer_rate(site);
  return site.result_with_table();
}

void kill_and_start(ThrottledSite& site, SimServer& server) {
  if (!site.going()) return;
  site.cluster().crash(server, CrashMode::kReset);
  site.cluster().start(server);
}

// The others compact their logs while a follower is away.
void restart_slowly(ThrottledSite& site) {
  SimServer& away = site.follower();
  if (!site.going()) return;
  site.cluster().crash(away, CrashMode::kReset);
  site.run_for_ms(5000, 10'000);
  site.take_snapshots();
  site.run_for_ms(1000, 2000);
  site.cluster().start(away);
  site.await_whole("a restart");
}

// The leader finishes its next snapshot, and compacts its log, before the new replica has loaded the last
// one.
void replace_slowly(ThrottledSite& site) {
  site.begin_snapshot(site.leader());
  site.run_for_ms(100'000, 200'000);
  const std::uint64_t bytes = begin_replacement(site);
  if (!site.going()) return;
  site.cluster().check_turn = [&site, first = running_transfer(site)->snapshot->id](const SimServer& server) {
    const raft::Core* core = server.program->replica().core;
    const raft::SnapshotTransfer* transfer =
        core != nullptr && core->is_leader() ? running_transfer(site) : nullptr;
    if (transfer != nullptr && transfer->snapshot->id != first) site.fail("a second snapshot is sent");
  };
  await_snapshot_bytes(site, "sending one half", bytes / 2);
  if (site.plan().seed % 6 == 4) kill_and_start(site, site.spare());
  site.await("sending the other, and loading a quarter", [&] {
    const raft::SnapshotTransfer* transfer = running_transfer(site);
    return transfer != nullptr && transfer->loaded > bytes / 4;
  });
  if (site.plan().seed % 6 == 0) kill_and_start(site, site.spare());
  site.await_whole("loading the rest, and catching up");
  restart_slowly(site);
  site.cluster().check_turn = nullptr;
}

void run_slow_tool(ThrottledSite& site, Tool& tool, const std::string& what,
                   const transfer::Request& request) {
  if (!site.going()) return;
  tool.start(request);
  site.await(what, [&] { return !tool.is_running(); });
  if (!tool.has_succeeded()) site.fail(fmt::format("{} fails: {}", what, tool.error()));
}

void add_second_shard(ThrottledSite& site) {
  const auto others =
      std::span(site.cluster().servers()).subspan(site.plan().servers_per_shard(), site.plan().replicas);
  site.edit([&](std::vector<ShardSpec>& shards) {
    shards.push_back({others.front().shard, 1, {}});
    for (const SimServer& server : others) shards.back().replicas.push_back(server.address);
  });
  site.await_whole("a move");
}

KeyContents without_write_counter(KeyContents contents) {
  std::erase_if(contents, [](const auto& key) { return key.first.name == "writes"; });
  return contents;
}

RunResult run_as_if_large(const RunOptions& options) {
  constexpr DiskSpeed kDisk{.snapshot_scale = 50'000};  // for 1 MB of keys
  const ShrunkKnobs knobs(options.seed, std::span(kThrottledKnobs), /*all=*/true);
  Bucket bucket(options.seed);
  ThrottledSite site(
      options,
      {.keys = 2000, .value_bytes = 496, .write_pause_us = 500'000, .shard_spares = 1, .disk = kDisk});
  const KeyContents keys = without_write_counter(site.contents());
  site.take_snapshots();
  site.run_for_ms(1000, 2000);
  replace_slowly(site);
  Tool tool(site, bucket);
  run_slow_tool(site, tool, "a backup", archive_request(transfer::Verb::kBackup));
  add_second_shard(site);
  site.stop_writes();
  if (without_write_counter(site.contents()) != keys) site.fail("the keys have changed");
  site.world().fabric().set_weather_of(
      tool.process(), Weather{.bytes_per_second = kDisk.bytes_per_second / kDisk.snapshot_scale});
  transfer::Request restore = archive_request(transfer::Verb::kRestore);
  restore.load.existing = transfer::Existing::kReplace;
  run_slow_tool(site, tool, "a restore", restore);
  if (without_write_counter(site.contents()) != keys) site.fail("the restore has brought other keys");
  return site.result_with_table();
}

}  // namespace

RunResult run_throttled_seed(const RunOptions& options) {
  return options.seed % 2 == 1 ? run_at_true_scale(options) : run_as_if_large(options);
}

}  // namespace ringhold::sim
