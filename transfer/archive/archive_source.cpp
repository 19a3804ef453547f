#include "transfer/archive/archive_source.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "cluster/raft_io/handshake.h"
#include "common/base/checksum.h"
#include "common/base/text.h"
#include "transfer/archive/flushed_tenants.h"
#include "transfer/archive/flushes.h"
#include "transfer/archive/nearest_times.h"
#include "transfer/archive/pick_reading.h"
#include "transfer/archive/span_reading.h"
#include "transfer/base/times.h"

namespace ringhold::transfer {

namespace {

// Sets `topology` to the topology that the span's shard had at `time`. After an error, `topology` is the last
// topology that could be read.
Result<void> find_topology(Tasks& tasks, ObjectStore& store, const Span& span, UnixMs time,
                           TopologyPtr& topology) {
  SpanReading reading(tasks, store, span, [](std::uint64_t /*bytes*/) {});
  const Result<std::unique_ptr<ShardReplay>> header = reading.load_header();
  if (!header) return header.error();
  LogScanner scanner(span.snapshot->shard, /*is_standalone=*/false, (*header)->scanner_state());
  topology = scanner.topology();
  if (span.snapshot->is_cache) return {};
  return reading.visit_entries([&](const raft::Entry& entry) {
    LogRecord record;
    scanner.scan(entry, record);
    if (record.last_time <= time) topology = scanner.topology();
    return record.last_time <= time;
  });
}

std::string snapshot_id(const Span& span) {
  return fmt::format("{} {} {}", span.volume->name, span.snapshot->history, span.snapshot->objects.number);
}

}  // namespace

Result<std::unique_ptr<ArchiveSource>> ArchiveSource::open(Tasks& tasks, ObjectStore& store,
                                                           Progress& progress, const CutRequest& request) {
  Result<Catalog> catalog = read_catalog(tasks, store);
  if (!catalog) return catalog.error();
  for (const Error& damage : catalog->damage) {
    if (!request.is_partial) return Error{damage.message + "; to do without what it names, say --partial"};
    progress.warn(damage.message);
  }
  std::unique_ptr<ArchiveSource> source(new ArchiveSource(tasks, store, std::move(*catalog), request));
  if (const Result<void> chosen = source->choose_cluster(progress); !chosen) return chosen.error();
  source->warn_of_inexact_restore(progress);
  return source;
}

// Chooses which cluster's backups to read. The newest backup is not always the intended one: after all disks
// were lost, the archiver of the new, empty cluster may have written to the same archive.
Result<void> ArchiveSource::choose_cluster(Progress& progress) {
  std::vector<Id128> fitting;
  std::vector<Id128> unfit;
  std::string names;
  const std::vector<Id128> clusters = catalog_.clusters();
  const auto is_of_lost_shard = [this](const Id128& one) {
    return request_.lost && one.hex() == request_.lost->cluster;
  };
  if (const auto own = std::ranges::find_if(clusters, is_of_lost_shard);
      own != clusters.end() && request_.cluster.empty())
    request_.cluster = own->hex();
  const bool takes_first = request_.prefers_last_cluster && request_.cluster.empty();
  for (const Id128& cluster : clusters) {
    // Without --to, do not fall back to an older cluster. The backup of a lost cluster must not be mistaken
    // for a backup of its successor.
    if (takes_first && (!fitting.empty() || (!unfit.empty() && request_.to.empty()))) break;
    if (!cluster.hex().starts_with(to_lower(request_.cluster))) continue;
    if (!choose_time(cluster)) {
      unfit.push_back(cluster);
      continue;
    }
    fitting.push_back(cluster);
    names += fmt::format("{}{} ({})", names.empty() ? "" : ", ", cluster.hex().substr(0, 8),
                         format_time(time_by_clock()));
  }
  if (fitting.size() > 1)
    return Error{fmt::format("{} has backups of several clusters: {}; choose one with --cluster ID",
                             store_.location(), names)};
  if (fitting.empty()) return no_matching_cluster_error(unfit);
  Result<void> chosen = choose_time(fitting.front());
  if (takes_first && clusters.size() > 1)
    progress.say(fmt::format("taking cluster {}; --cluster ID chooses another", cluster_.hex().substr(0, 8)));
  if (time_by_clock() != cut_.time)
    progress.say(fmt::format("the servers' clocks showed {} then; times go by the clock of the backup",
                             format_time(cut_.time)));
  return chosen;
}

Error ArchiveSource::no_matching_cluster_error(const std::vector<Id128>& clusters) {
  if (clusters.empty())
    return Error{fmt::format("{} has no backup{}", store_.location(),
                             request_.cluster.empty() ? "" : " of that cluster")};
  std::string text;
  for (const Id128& cluster : clusters) {
    if (clusters.size() > 1)
      text += fmt::format("{}with --cluster {}, ", text.empty() ? "" : "; ", cluster.hex().substr(0, 8));
    const Result<void> chosen = choose_time(cluster, /*explains=*/true);
    text += chosen ? "it has just come to fit: repeat the command" : chosen.error().message;
  }
  return Error{text};
}

UnixMs ArchiveSource::last_time_with_lost_shard() const {
  UnixMs last = std::numeric_limits<UnixMs>::max();
  const std::optional<LostShard>& lost = request_.lost;
  if (!lost || lost->cluster != cluster_.hex()) return last;
  const auto take = [&](const UnitChange& change, UnixMs time) {
    if (lost->version < change.version && (change.units & lost->units).any()) last = std::min(last, time - 1);
  };
  for (const Span& span : spans_) {
    for (const UnitChange& change : span.snapshot->units) take(change, span.snapshot->time);
    for (const UnitChange* change : span.changes) take(*change, change->time);
  }
  return last;
}

Result<void> ArchiveSource::choose_time(const Id128& cluster, bool explains) {
  cluster_ = cluster;
  spans_ = catalog_.spans(cluster);
  if (request_.damaged != nullptr)
    std::erase_if(spans_, [this](const Span& span) { return request_.damaged->contains(snapshot_id(span)); });
  Result<UnixMs> time = request_.time;
  const UnixMs latest = last_time_with_lost_shard();
  if (request_.time == 0 && equals_ignore_case(request_.to, kBeforeFlush)) {
    time = time_before_flush();
  } else if (request_.time == 0 && !request_.to.empty()) {
    time = parse_time(request_.to, tasks_.wall_ms());
    if (time) time = catalog_.time_at_clock(cluster, *time);
  } else if (request_.time == 0 && request_.is_partial) {
    for (const Span& span : spans_) time = std::max(*time, std::min(span.end_time, latest));
  } else if (request_.time == 0) {
    for (const Period& period : covered_periods(spans_, request_.lost ? wanted_units() : ~SlotSet())) {
      if (period.from <= latest) time = std::min(period.to, latest);
    }
  }
  if (!time) return time.error();
  if (request_.lost && (*time > latest || *time == 0))
    return Error{*time == 0 ? fmt::format("{} has no backup from before shard '{}' was given up",
                                          store_.location(), request_.lost->name)
                            : fmt::format("shard '{}' had been given up by that time: leave out --to",
                                          request_.lost->name)};
  cut_ = choose_cut(spans_, *time, request_.is_partial);
  const SlotSet wanted = wanted_units();
  const SlotSet missing = cut_.missing & wanted;
  if (missing.none() || (request_.is_partial && missing != wanted)) return {};
  return explains ? not_covered_error(*time) : Error{};
}

bool ArchiveSource::has_tenants() const {
  const auto shows_them = [](const UnitChange& change) {
    return change.units != with_unplaced(change.units);
  };
  return std::any_of(spans_.begin(), spans_.end(), [&](const Span& span) {
    return std::any_of(span.snapshot->units.begin(), span.snapshot->units.end(), shows_them) ||
           std::any_of(span.changes.begin(), span.changes.end(),
                       [&](const UnitChange* one) { return shows_them(*one); });
  });
}

SourceUsers ArchiveSource::read_users() {
  SourceUsers users;
  for (const Pick& pick : cut_.picks) {
    TopologyPtr topology;
    const Result<void> read = find_topology(tasks_, store_, *pick.span, cut_.time, topology);
    if (!read && !request_.is_partial) users_read_result_ = read;
    if (topology != nullptr) users.add(topology, pick.units());
  }
  return users;
}

DatabaseSet ArchiveSource::databases_for_flushes() const {
  const DatabaseSet shared = request_.databases & DatabaseSet::shared();
  return shared.any() ? shared : request_.databases;
}

std::vector<Flush> ArchiveSource::flushes_of_requested_databases() const {
  std::vector<Flush> flushes = join_flushes(catalog_.flushes(cluster_));
  std::erase_if(flushes,
                [this](const Flush& flush) { return !flush.databases.meets(databases_for_flushes()); });
  return flushes;
}

Error ArchiveSource::no_such_flush_error() const {
  const std::vector<Flush> flushes = catalog_.flushes(cluster_);
  const auto is_of_tenant = [](const Flush& flush) {
    return flush.databases.meets(DatabaseSet::for_tenants());
  };
  const auto other = std::find_if(flushes.rbegin(), flushes.rend(), is_of_tenant);
  if (other != flushes.rend()) {
    const std::string tenant = FlushedTenants(store_, catalog_).name_of(cluster_, *other);
    return Error{
        fmt::format("{} has no such flush, but one of a tenant: to undo that, restore with --tenant {}",
                    store_.location(), tenant.empty() ? "NAME" : tenant)};
  }
  return Error{fmt::format("{} has no such flush; `ringhold undo-flush` lists those that the shards keep",
                           store_.location())};
}

Result<UnixMs> ArchiveSource::time_before_flush() const {
  const std::vector<Flush> flushes = flushes_of_requested_databases();
  if (flushes.empty()) return no_such_flush_error();
  const UnixMs time = flushes.back().time - 1;
  const std::optional<Period> gap =
      first_log_gap(catalog_.spans(cluster_), time, units_of(databases_for_flushes()));
  if (!gap) return time;
  return Error{fmt::format(
      "{0} has a gap from {1} to {2}, which may hide a later flush; nothing was changed. For the last moment "
      "before the gap, say --to {1}. For the moment before the last flush that it has, say --to {3}{4}",
      store_.location(), format_clock_time(gap->from), format_clock_time(gap->to), format_clock_time(time),
      kOnlyFlushedAdvice)};
}

std::string ArchiveSource::format_clock_time(UnixMs time) const {
  return format_time(catalog_.clock_at_time(cluster_, time));
}

std::vector<Flush> ArchiveSource::flushes_just_before() const {
  std::vector<Flush> found;
  for (const Flush& flush : flushes_of_requested_databases()) {
    if (flush.time <= cut_.time && are_close(flush, {cut_.time, {}}))
      found.push_back({catalog_.clock_at_time(cluster_, flush.time), flush.databases});
  }
  return found;
}

DatabaseSet ArchiveSource::flushed() const {
  DatabaseSet databases;
  for (const Flush& flush : catalog_.flushes(cluster_)) {
    if (flush.time == cut_.time + 1) databases.add(flush.databases);
  }
  return databases & databases_for_flushes();
}

std::string ArchiveSource::describe_nearest_times(UnixMs time) const {
  std::string nearest;
  for (const UnixMs one : nearest_restorable(tasks_, store_, spans_, request_.databases, time))
    nearest += (nearest.empty() ? "" : " and ") + format_clock_time(one);
  return nearest;
}

Error ArchiveSource::not_covered_error(UnixMs time) const {
  const std::string nearest = describe_nearest_times(time);
  if (nearest.empty() && !covered_periods(spans_, units_of(request_.databases)).empty())
    return Error{
        fmt::format("{} does not cover {}, and has no other time at which these databases were whole",
                    store_.location(), format_clock_time(time))};
  if (nearest.empty())
    return Error{fmt::format("{} has no complete backup; to take what it has of each shard, say --partial",
                             store_.location())};
  return Error{
      fmt::format("{} does not cover {}; nearest: {}. `ringhold backup list` shows all that it covers",
                  store_.location(), format_clock_time(time), nearest)};
}

void ArchiveSource::warn_of_inexact_restore(Progress& progress) const {
  bool computes_otherwise = false;
  for (const Pick& pick : cut_.picks) {
    const SnapshotRecord& snapshot = *pick.span->snapshot;
    computes_otherwise =
        computes_otherwise || (!snapshot.is_cache && snapshot.precision != raft_io::kOwnPrecision);
    if (pick.at_end.any() && pick.span->end_time < cut_.time)
      progress.warn(fmt::format("the log of shard '{}' ends early, at {}", snapshot.shard_name,
                                format_time(catalog_.clock_at_time(cluster_, pick.span->end_time))));
  }
  if (const std::size_t missing = (cut_.missing & units_of(databases_for_flushes()) & wanted_units()).count();
      missing > 0)
    progress.warn(fmt::format("the archive has nothing of {} slots or whole databases", missing));
  if (computes_otherwise)
    progress.warn(
        "the servers have another kind of processor: results of INCRBYFLOAT may differ in their last digits");
}

UnixMs ArchiveSource::time_by_clock() const {
  return catalog_.clock_at_time(cluster_, cut_.time);
}

std::uint64_t ArchiveSource::fingerprint() const {
  std::string text = fmt::format("{} {} {}", cluster_.hex(), cut_.time, request_.databases.bits());
  for (const Pick& pick : cut_.picks) {
    const Span& span = *pick.span;
    text += fmt::format(" {} {} {}", span.volume->name, span.snapshot->objects.number,
                        std::min(span.end_time, cut_.time));
  }
  return checksum(text);
}

Result<void> ArchiveSource::on_damaged_snapshot(const Span& span, const Error& damage,
                                                RecordSink& sink) const {
  std::vector<Span> others = spans_;
  std::erase_if(others, [&span](const Span& other) { return other.snapshot == span.snapshot; });
  const SlotSet lost =
      choose_cut(others, cut_.time, request_.is_partial).missing & ~cut_.missing & wanted_units();
  // An older snapshot of a cache is no replacement, because a cache has no log that leads from there to the
  // same keys.
  if (request_.damaged != nullptr && lost.none() && (request_.is_partial || !span.snapshot->is_cache)) {
    request_.damaged->insert(snapshot_id(span));
    sink.warn(damage.message + "; taking an older snapshot");
    return damage;
  }
  // With --partial, one shard's damaged snapshot must not prevent the restore of the other shards.
  if (request_.is_partial) {
    sink.warn(fmt::format("keys of shard '{}' are missing: {}", span.snapshot->shard_name, damage.message));
    return {};
  }
  std::string earlier;
  for (const Period& period : covered_periods(others)) {
    const UnixMs time = std::min(period.to, span.snapshot->time - 1);
    if (period.from <= time)
      earlier = fmt::format("go back with --to {}, or ", format_time(catalog_.clock_at_time(cluster_, time)));
  }
  return Error{fmt::format("{}; {}say --partial to take what can be read", damage.message, earlier)};
}

Result<void> ArchiveSource::read(RecordSink& sink) {
  const auto on_damage = [&](const Span& span, const Error& damage) {
    return on_damaged_snapshot(span, damage, sink);
  };
  bool is_time_unrestorable = false;
  const PickOptions options{
      .databases = request_.databases,
      .is_partial = request_.is_partial,
      .on_damaged_snapshot = on_damage,
      .on_unrestorable_time = [&is_time_unrestorable] { is_time_unrestorable = true; },
      .on_topology = [this](const TopologyPtr& topology) { users_seen_.add(topology, {}); },
      .half_loaded = request_.half_loaded};
  Result<void> read = read_picks(tasks_, store_, cut_, options, sink);
  if (read) return users_read_result_;
  const std::string nearest = is_time_unrestorable ? describe_nearest_times(cut_.time) : "";
  return nearest.empty() ? read : Error{fmt::format("{}; nearest: {}", read.error().message, nearest)};
}

}  // namespace ringhold::transfer
