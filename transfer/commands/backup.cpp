// Implements `ringhold backup`, `ringhold backup list` and `ringhold backup check`.
#include <fmt/format.h>

#include <algorithm>

#include <utility>
#include <vector>

#include "common/base/text.h"
#include "transfer/archive/archive_check.h"
#include "transfer/archive/archiver.h"
#include "transfer/archive/claims.h"
#include "transfer/archive/flushed_tenants.h"
#include "transfer/archive/flushes.h"
#include "transfer/base/times.h"
#include "transfer/commands/commands.h"

namespace ringhold::transfer {

namespace {

struct Listing {
  void add(const Catalog& catalog, const Id128& cluster, FlushedTenants& tenants) {
    const std::string id = cluster.hex();
    const std::vector<Period> covered = covered_periods(catalog.spans(cluster));
    lines.push_back(
        fmt::format("cluster {}{}", id.substr(0, 8), covered.empty() ? ": no complete backup" : ""));
    for (const Period& period : covered) {
      const UnixMs from = std::max<UnixMs>(catalog.clock_at_time(cluster, period.from), 1);
      const UnixMs to = catalog.clock_at_time(cluster, period.to);
      const std::string since = period.from == 0 ? "its first write" : format_time(from);
      lines.push_back(from == to ? "  at   " + format_time(to)
                                 : fmt::format("  from {} to {}", since, format_time(to)));
      periods.push_back(JsonObject().text("cluster", id).time("from", from).time("to", to));
    }
    for (const Flush& flush : join_flushes(catalog.flushes(cluster))) {
      const UnixMs time = catalog.clock_at_time(cluster, flush.time);
      const std::string databases = describe(flush.databases);
      const bool is_of_tenant = flush.databases.meets(DatabaseSet::for_tenants());
      const std::string tenant = is_of_tenant ? tenants.name_of(cluster, flush) : "";
      lines.push_back(fmt::format("  flush of {} at {}", databases, format_time(time)));
      flushes.push_back(JsonObject().text("cluster", id).time("time", time).text("databases", databases));
      if (tenant.empty()) continue;
      lines.back() += fmt::format(" (--tenant {})", tenant);
      flushes.back().text("tenant", tenant);
    }
  }

  std::vector<std::string> lines;
  std::vector<JsonObject> periods;
  std::vector<JsonObject> flushes;
};

}  // namespace

Result<Report> run_backup(const Context& context) {
  const Request& request = context.request;
  const Result<std::unique_ptr<ObjectStore>> store = context.open_store(request.places.front());
  if (!store) return store.error();
  Report report;
  if (request.abort) {
    if (const Result<void> released =
            release_claims(context.cluster, **store, context.progress, request.force);
        !released)
      return released.error();
    report.lines.push_back(fmt::format("the shards no longer keep their logs for {}", (*store)->location()));
    return report;
  }
  const Result<Archived> archived = archive(context.cluster, **store, context.progress,
                                            {.follows = request.follow,
                                             .no_snapshot = request.no_snapshot,
                                             .keep = request.keep,
                                             .snapshot_interval = request.snapshot_interval,
                                             .give_up_after = request.give_up_after,
                                             .is_stopping = context.is_stopping});
  if (!archived) return archived.error();
  report.lines.push_back(archived->time == 0
                             ? "stopped before the first backup was complete"
                             : fmt::format("backed up {} to {}, as of {}; wrote {}",
                                           counted(archived->shards, "shard"), (*store)->location(),
                                           format_time(archived->time), format_bytes(archived->bytes)));
  if (archived->pruned > 0) report.lines.push_back("deleted " + counted(archived->pruned, "old backup"));
  report.fields.time("time", archived->time).number("bytes", archived->bytes);
  report.fields.number("shards", archived->shards).number("deleted", archived->pruned);
  return report;
}

Result<Report> run_backup_list(const Context& context) {
  const Result<std::unique_ptr<ObjectStore>> store = context.open_store(context.request.places.front());
  if (!store) return store.error();
  const Result<Catalog> catalog = read_catalog(context.tasks, **store);
  if (!catalog) return catalog.error();
  Listing listing;
  FlushedTenants tenants(**store, *catalog);
  for (const Id128& cluster : catalog->clusters()) listing.add(*catalog, cluster, tenants);
  std::uint64_t bytes = 0;
  for (const std::unique_ptr<Volume>& volume : catalog->volumes) bytes += volume->bytes();
  Report report{.lines = std::move(listing.lines)};
  report.lines.push_back(fmt::format("{} has {}", (*store)->location(),
                                     catalog->volumes.empty() ? "no backup" : format_bytes(bytes)));
  report.fields.list("periods", listing.periods).list("flushes", listing.flushes).number("bytes", bytes);
  if (!catalog->damage.empty()) report.failure = catalog->damage.front().message;
  return report;
}

Result<Report> run_backup_check(const Context& context) {
  const Result<std::unique_ptr<ObjectStore>> store = context.open_store(context.request.places.front());
  if (!store) return store.error();
  CutRequest cut = context.cut();
  cut.prefers_last_cluster = true;
  const auto source = ArchiveSource::open(context.tasks, **store, context.progress, cut);
  if (!source) return source.error();
  const Result<CheckedArchive> checked = check_archive(context.tasks, **store, **source, context.progress);
  if (!checked) return checked.error();
  Report report;
  report.lines.push_back(fmt::format("{} restores {} and {}, as of {}", (*store)->location(),
                                     counted(checked->keys, "key"), counted(checked->libraries, "library"),
                                     format_time((*source)->time_by_clock())));
  if (checked->replays > 0)
    report.lines.push_back(
        fmt::format("{} gave the keys of the next snapshot", counted(checked->replays, "replayed log")));
  report.fields.time("time", (*source)->time_by_clock()).number("keys", checked->keys);
  report.fields.number("libraries", checked->libraries).number("replays", checked->replays);
  return report;
}

}  // namespace ringhold::transfer
