#include "tests/sim/transfer/run_transfer.h"

#include <string>
#include <vector>

#include "dataserver/shard/limits.h"
#include "tests/sim/everything/knobs.h"
#include "tests/sim/transfer/flush_drill.h"
#include "tests/sim/transfer/import_drill.h"
#include "tests/sim/transfer/restore_drill.h"
#include "transfer/redis/limits.h"

namespace ringhold::sim {

namespace {

constexpr std::int64_t kDrillSkewMs = 200;

#define KNOB(name) #name, limits::name
const KnobRow kTransferKnobs[] = {
    {KNOB(archive_read_bytes), 1000}, {KNOB(backup_part_bytes), 100}, {KNOB(index_bytes), 300},
    {KNOB(log_memory_bytes), 500},    {KNOB(move_slots_max), 1000},   {KNOB(object_bytes), 2000},
    {KNOB(record_bytes), 100},        {KNOB(spool_file_bytes), 1000}, {KNOB(spool_memory_bytes), 4000},
    {KNOB(step_bytes), 300},          {KNOB(step_window_bytes), 600},
};
#undef KNOB

// That of `resize` or of `clocks`, long enough for some uploads.
Plan make_transfer_plan(std::uint64_t seed) {
  SimRng rng(seed, "transfer");
  Plan plan = make_resize_plan(seed);
  plan.edit_interval_ms = rng.between(500, 3000);
  plan.snapshot_log_bytes = static_cast<std::uint64_t>(rng.between(2'000, rng.one_in(4) ? 100'000 : 10'000));
  if (rng.one_in(6)) plan.archive_log_bytes_max = static_cast<std::uint64_t>(rng.between(2'000, 30'000));
  plan.duration_ms = rng.between(3000, 9000);
  plan.weather = {.delay_min_us = 50, .delay_max_us = rng.between(100, 2000)};
  plan.faults.weather = 0;  // it would split objects into single bytes
  plan.faults.interval_ms = rng.between(200, 1500);
  if (deposes_leaders(seed)) {
    plan.servers = 1;
    plan.replicas = 3;
    plan.faults = {};
  } else if (rng.one_in(2)) {
    return plan;
  }
  plan.edit_interval_ms = 0;
  plan.spares = plan.shard_spares = 0;
  plan.faults.at_edits = false;
  if (const Plan clocks = make_clocks_plan(seed);
      !deposes_leaders(seed) && plan.replicas == 3 && clocks.replicas == 3 && rng.one_in(3))
    plan.faults = clocks.faults;
  return plan;
}

RunResult run_backup_drill(const RunOptions& options, const Plan& plan, std::int64_t skew_ms) {
  Bucket bucket(options.seed);
  Ledger ledger(options.seed, plan.is_untagged);
  std::vector<Cut> cuts;
  RunResult result;
  std::string history;
  MonoTime end;
  {
    Site source(options, plan, skew_ms);
    const bool has_wrong_clocks = plan.faults.clock > 0;
    cuts = drill_backups(source, ledger, bucket, has_wrong_clocks ? limits::kClockSkewMax.count() : skew_ms);
    const bool restores_here = source.going() && source.rng().one_in(4);
    if (restores_here) drill_restores(source, ledger, bucket, cuts);
    if (restores_here || !source.going()) return source.result();
    result = source.result();
    history = source.history();
    end = source.world().now();
  }
  Site target(options, make_transfer_plan(derive_seed(options.seed, "target")), skew_ms, end);
  drill_restores(target, ledger, bucket, cuts);
  result.virtual_seconds = 0;  // the target's world goes on from there
  result.add(target.result());
  if (!result.ok) result.failure += "at the source:\n" + history;
  return result;
}

}  // namespace

RunResult run_cuts_seed(const RunOptions& options) {
  constexpr std::uint64_t kOtherPlans = 1'000'003;
  const ShrunkKnobs knobs(options.seed, std::span(kTransferKnobs));
  Plan plan = make_transfer_plan(options.seed);
  const bool imports = options.seed % 4 == 0;
  // The snapshots of caches are not of one moment.
  for (std::uint64_t other = options.seed; plan.replicas == 0 && !imports;)
    plan = make_transfer_plan(other += kOtherPlans);
  plan.seed = options.seed;
  plan.is_untagged = true;
  plan.servers = std::max(plan.servers, 2U);
  if (!imports) return run_backup_drill(options, plan, options.seed % 2 == 0 ? kDrillSkewMs : 0);
  Site site(options, plan, 0);
  drill_import(site);
  return site.result();
}

RunResult run_transfer_seed(const RunOptions& options) {
  const ShrunkKnobs knobs(options.seed, std::span(kTransferKnobs));
  const Plan plan = make_transfer_plan(options.seed);
  const std::int64_t skew_ms = SimRng(options.seed, "skew").one_in(2) ? kDrillSkewMs : 0;
  RunResult result;
  if (options.seed % 4 == 0) {
    Site site(options, plan, skew_ms);
    drill_import(site);
    result = site.result();
  } else if (options.seed % 8 == 7 && plan.replicas > 0) {
    Site site(options, plan, skew_ms);
    drill_flush(site);
    result = site.result();
  } else {
    result = run_backup_drill(options, plan, skew_ms);
  }
  result.plan += "; " + knobs.text();
  return result;
}

}  // namespace ringhold::sim
