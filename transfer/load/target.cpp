#include "transfer/load/target.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace ringhold::transfer {

DatabaseSet TargetShard::cleared_by_job() const {
  return job && job->closes() && job->phase != LoadPhase::kBegun ? job->spec.databases : DatabaseSet();
}

void Target::choose_job(std::uint64_t name) {
  for (TargetShard& shard : shards) {
    const LoadJob* job = find_job(shard.status.jobs, name);
    shard.job = job != nullptr ? std::optional(*job) : std::nullopt;
  }
}

std::vector<LoadSpec> Target::all_open_jobs() const {
  std::vector<LoadSpec> specs;
  for (const TargetShard& shard : shards) {
    for (const LoadJob& job : shard.status.jobs) {
      if (job.is_open() && std::ranges::find(specs, job.spec.name, &LoadSpec::name) == specs.end())
        specs.push_back(job.spec);
    }
  }
  return specs;
}

const LoadJob* Target::open_job() const {
  for (const TargetShard& shard : shards) {
    if (shard.job && shard.job->is_open()) return &*shard.job;
  }
  return nullptr;
}

DatabaseSet Target::filled(DatabaseSet databases) const {
  DatabaseSet filled;
  databases.for_each([&](Database database) {
    for (const TargetShard& shard : shards) {
      if (shard.status.keys[database.number] > 0) filled.add(database);
    }
  });
  return filled;
}

std::uint64_t Target::preexisting_keys(Database database) const {
  std::uint64_t keys = 0;
  for (const TargetShard& shard : shards)
    keys += shard.cleared_by_job().has(database) ? 0 : shard.status.keys[database.number];
  return keys;
}

DatabaseSet Target::in_use(DatabaseSet databases) const {
  DatabaseSet used;
  databases.for_each([&](Database database) {
    if (preexisting_keys(database) > 0) used.add(database);
  });
  return used;
}

ClockOffset Target::clock_nearest_to(const ClockOffset& other) const {
  const auto distance = [&other](const TargetShard& shard) { return std::abs(shard.clock.ahead_of(other)); };
  return std::ranges::min_element(shards, {}, distance)->clock;
}

std::set<std::uint64_t> Target::completed_runs(DatabaseSet databases) const {
  std::set<std::uint64_t> runs;
  for (const TargetShard& shard : shards) {
    for (const LoadJob& job : shard.status.jobs) {
      if (job.phase == LoadPhase::kDone && job.spec.databases.meets(databases)) runs.insert(job.spec.run);
    }
  }
  return runs;
}

Result<LoadStatus> load_status(ShardLink& link, std::chrono::microseconds timeout) {
  const std::string_view words[] = {"LOAD", "STATUS", link.shard().id};
  const Result<ReplyValue> reply = link.call(words, timeout);
  if (!reply) return reply.error();
  if (reply->is_error()) return explain(*reply, link.shard());
  std::optional<LoadStatus> status = decode_load_status(reply->text);
  if (!status)
    return Error{
        fmt::format("the job of shard '{}' cannot be read: upgrade this program", link.shard().name)};
  return std::move(*status);
}

namespace {

// A shard reports its archive time, which may have been pushed ahead of its clock, and then stands still. In
// that case the clock is not known, and is assumed to be right.
ClockOffset shard_clock(Tasks& tasks, ShardLink& link, UnixMs shown, UnixMs asked) {
  constexpr auto kPause = std::chrono::milliseconds(100);
  const ClockOffset offset = ClockOffset::of(shown, asked, tasks.wall_ms());
  if (offset.ahead() <= 0) return offset;
  tasks.sleep(kPause);
  const Result<ShardInfo> later = link.info();
  return later && later->time - shown >= kPause.count() / 2 ? offset : ClockOffset();
}

Result<void> survey_shards(Cluster& cluster, Target& target) {
  target.shards.assign(target.layout.shards.size(), {});
  const Layout& layout = target.layout;
  const auto survey_one = [&](std::size_t index) -> Result<void> {
    ShardLink link(cluster, layout.shards[index]);
    const UnixMs asked = cluster.tasks().wall_ms();
    const Result<ShardInfo> info = link.info();
    if (!info && layout.units_of(index).none() && layout.topology->shards[index].leaves)
      return Error{fmt::format("{}. It is empty: `ringhold cluster forget {}` removes it",
                               info.error().message, link.shard().name)};
    if (!info) return info.error();
    const ClockOffset clock = shard_clock(cluster.tasks(), link, info->time, asked);
    Result<LoadStatus> status = load_status(link);
    if (!status) return status.error();
    target.shards[index] = {link.shard(), *info, std::move(*status), std::nullopt, clock};
    return {};
  };
  return cluster.tasks().run_all(target.shards.size(), limits::kShardsAtOnce, survey_one);
}

}  // namespace

// A shard may leave the cluster while it is being queried, so a failure is retried if the topology has
// changed.
Result<Target> survey(Cluster& cluster) {
  Result<Layout> layout = cluster.layout();
  while (layout) {
    Target target{std::move(*layout), {}};
    const Result<void> asked = survey_shards(cluster, target);
    if (asked) return target;
    layout = cluster.layout();
    if (layout && layout->version() == target.layout.version()) return asked.error();
  }
  return layout.error();
}

Result<Target> survey(Cluster& cluster, std::uint64_t name) {
  Result<Target> target = survey(cluster);
  if (target) target->choose_job(name);
  return target;
}

Result<void> end_run(Cluster& cluster, const Target& target, std::uint64_t run, bool is_done) {
  // Continue after an error, so that one shard's failure does not leave the other shards' databases closed.
  Result<void> outcome;
  const Result<void> all =
      cluster.tasks().run_all(target.shards.size(), limits::kShardsAtOnce, [&](std::size_t index) {
        const TargetShard& shard = target.shards[index];
        if (!shard.job || !shard.job->is_open() || shard.job->spec.run != run) return Result<void>();
        const Result<ReplyValue> reply =
            ShardLink(cluster, shard.name)
                .call({"LOAD", "END", shard.name.id, std::to_string(run), is_done ? "DONE" : "ABORT"});
        if (!reply) outcome = reply.error();
        if (reply && reply->is_error() && !has_code(*reply, "NOSHARD")) outcome = explain(*reply, shard.name);
        return Result<void>();
      });
  return all ? outcome : all;
}

}  // namespace ringhold::transfer
