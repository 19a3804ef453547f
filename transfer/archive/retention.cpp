#include "transfer/archive/retention.h"

#include <algorithm>
#include <map>

#include "common/base/bug.h"
#include "transfer/archive/coverage.h"
#include "transfer/base/limits.h"

namespace ringhold::transfer {

namespace {

constexpr UnixMs kGraceMs = std::chrono::milliseconds(limits::kRetentionGrace).count();

// Returns the snapshots with their logs (spans) that are needed to restore `from` and later times. These are
// the spans that a restore to `from` uses, and every span that ends after `from` and has not been replaced by
// a newer snapshot before `from`. If slots migrated during a span, it takes two newer snapshots to replace
// the span. A slot may be in transit at the newest snapshot, and must then come from the snapshot before.
std::set<const Span*> needed_spans(const std::vector<Span>& spans, UnixMs from) {
  std::set<const Span*> needed;
  for (const Span& span : spans) {
    const auto replaces = [&](const Span& other) {
      return other.snapshot->history == span.snapshot->history && other.snapshot->time <= from &&
             other.snapshot->position.index > span.snapshot->position.index &&
             other.end_time >= span.end_time;
    };
    const bool has_moved = !span.changes.empty();
    if (span.end_time > from && std::count_if(spans.begin(), spans.end(), replaces) < (has_moved ? 2 : 1))
      needed.insert(&span);
  }
  for (const Pick& pick : choose_cut(spans, from, /*is_partial=*/false).picks) needed.insert(pick.span);
  return needed;
}

// Returns the clusters that `successor` has replaced for longer than `keep`. The last backup of a lost
// cluster counts as current until the successor's first backup. A cluster that keeps writing alongside the
// successor is not lost.
std::set<Id128> superseded_clusters(const Catalog& catalog, const Id128& successor, UnixMs now,
                                    std::chrono::milliseconds keep) {
  const UnixMs took_over_at = catalog.took_over_at(successor);
  std::map<Id128, UnixMs> last_writes;
  for (const auto& volume : catalog.volumes)
    last_writes[volume->cluster] = std::max(last_writes[volume->cluster], volume->written_at);
  std::set<Id128> superseded;
  for (const auto& [cluster, written_at] : last_writes) {
    const bool has_ended = cluster != successor && took_over_at != 0 && written_at <= took_over_at + kGraceMs;
    if (has_ended && now - std::max(took_over_at, written_at) > std::max<UnixMs>(keep.count(), kGraceMs))
      superseded.insert(cluster);
  }
  return superseded;
}

}  // namespace

std::set<std::string> unneeded_volumes(const Catalog& catalog, const Id128& cluster, UnixMs now,
                                       std::chrono::milliseconds keep) {
  const std::vector<Span> spans = catalog.spans(cluster);
  const std::vector<Period> periods = covered_periods(spans);
  if (periods.empty()) return {};
  const UnixMs from = std::min(catalog.time_at_clock(cluster, now - keep.count()), periods.back().to);
  std::set<const Volume*> needed;
  for (const Span* span : needed_spans(spans, from)) {
    if (broken("needed-object-pruned") && span->snapshot->time <= from) continue;
    needed.insert(span->volume);
    for (const Span::Log& log : span->logs) needed.insert(log.volume);
  }
  const std::set<Id128> superseded = superseded_clusters(catalog, cluster, now, keep);
  std::set<std::string> unneeded;
  for (const auto& volume : catalog.volumes) {
    if (superseded.contains(volume->cluster)) unneeded.insert(volume->name);
    if (volume->cluster == cluster && !needed.contains(volume.get()) && now - volume->written_at > kGraceMs)
      unneeded.insert(volume->name);
  }
  return unneeded;
}

Result<std::size_t> prune(Tasks& tasks, ObjectStore& store, const Id128& cluster,
                          std::chrono::milliseconds keep) {
  // List the folders before reading the indexes. A folder's index is written before the folder, so a new
  // folder cannot be mistaken for one that no index refers to.
  const Result<std::vector<std::string>> folders = store.list("data");
  const Result<Catalog> catalog = folders ? read_catalog(tasks, store) : folders.error();
  if (!catalog) return catalog.error();
  if (!catalog->damage.empty()) return catalog->damage.front();
  const UnixMs now = tasks.wall_ms();
  const std::set<std::string> unneeded = unneeded_volumes(*catalog, cluster, now, keep);
  for (const std::string& volume : unneeded) {
    const auto indexes = catalog->indexes.find(volume);
    if (indexes == catalog->indexes.end()) continue;
    for (const std::string& index : indexes->second) {
      if (const Result<void> removed = store.remove(index); !removed) return removed.error();
    }
  }
  for (const std::string& folder : *folders) {
    const std::optional<UnixMs> begun = time_of_volume(folder);
    const bool is_orphan = begun && !catalog->indexes.contains(folder) && now - *begun > kGraceMs;
    if (!is_orphan && !unneeded.contains(folder)) continue;
    if (const Result<void> removed = store.remove_folder("data/" + folder); !removed) return removed.error();
  }
  return unneeded.size();
}

}  // namespace ringhold::transfer
