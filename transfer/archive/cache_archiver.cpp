#include "transfer/archive/cache_archiver.h"

#include <algorithm>
#include <utility>

namespace ringhold::transfer {

CacheArchiver::CacheArchiver(ArchiveRun& run) : run_(run) {
  task_ = run.cluster.tasks().spawn([this, &tasks = run.cluster.tasks()] {
    for (;;) {
      const std::uint64_t failures = store_failures_.count;
      const Result<void> taken = take_snapshot_set();
      if (store_failures_.count == failures) store_failures_ = {};
      if (!taken && !last_error_) failing_since_ = tasks.now();
      last_error_ = taken ? std::nullopt : std::optional(taken.error());
      if (taken && !run_.claim.follows) return;
      tasks.sleep(
          taken ? run_.cache_interval
                : std::max<std::chrono::milliseconds>(store_failures_.pause, limits::kArchivePullInterval));
    }
  });
}

Result<std::vector<std::pair<ShardName, ShardInfo>>> CacheArchiver::caches_with_missing_units(
    const SlotSet& have) {
  const Result<Layout> layout = run_.cluster.layout();
  if (!layout) return layout.error();
  std::vector<std::pair<ShardName, ShardInfo>> caches;
  for (std::size_t index = 0; index < layout->shards.size(); ++index) {
    const bool is_durable = layout->topology != nullptr && layout->topology->shards[index].is_durable();
    if (is_durable || (layout->units_of(index) & ~have).none()) continue;
    const Result<ShardInfo> info = ShardLink(run_.cluster, layout->shards[index]).info();
    if (!info) return info.error();
    if (!info->is_durable) caches.emplace_back(layout->shards[index], *info);
  }
  return caches;
}

Result<void> CacheArchiver::take_snapshot_set() {
  // The maximum number of passes over the caches. Each pass captures the slots of at least one completed
  // migration, so the limit is reached only if slots keep moving.
  constexpr int kRoundsMax = 20;
  Tasks& tasks = run_.cluster.tasks();
  if (snapshot_sets_ > 0) run_.writer.renew_volume({});
  std::vector<CopiedSnapshot> set;
  SlotSet have;
  for (int round = 0;; ++round) {
    const auto caches = caches_with_missing_units(have);
    if (!caches) return caches.error();
    if (caches->empty()) break;
    if (round == kRoundsMax) return Error{"slots move between the caches faster than these can be copied"};
    Result<void> copied =
        tasks.run_all(caches->size(), limits::kSnapshotsAtOnce, [&](std::size_t at) -> Result<void> {
          Result<CopiedSnapshot> one =
              run_.copy((*caches)[at].first, (*caches)[at].second, /*is_new=*/true, store_failures_);
          if (!one) return one.error();
          for (const UnitChange& change : one->record.units) have |= change.units;
          set.push_back(std::move(*one));
          return {};
        });
    if (!copied) return copied;
  }
  // The time of this set of snapshots must be later than that of every earlier set, even if the servers'
  // clocks disagree.
  UnixMs time = run_.claim.time + 1;
  for (const CopiedSnapshot& one : set) time = std::max(time, one.record.time);
  run_.claim.time = time;
  run_.record_change(time);
  histories_.clear();
  extended_in_ = nullptr;
  for (CopiedSnapshot& one : set) {
    one.record.time = time;
    one.record.history = histories_.emplace_back(tasks.world().rng.next());
    one.volume->snapshots.push_back(std::move(one.record));
    run_.writer.touch(*one.volume);
  }
  ++snapshot_sets_;
  return {};
}

void CacheArchiver::extend_to(UnixMs time) {
  Volume& volume = run_.writer.volume();
  if (std::exchange(extended_in_, &volume) != &volume) {
    extensions_.clear();
    for (const std::uint64_t history : histories_)
      extensions_.push_back(&volume.logs.emplace_back(LogRecord{.history = history}));
  }
  for (LogRecord* extension : extensions_) extension->last_time = time;
  run_.writer.touch(volume);
}

}  // namespace ringhold::transfer
