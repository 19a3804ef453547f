#include "transfer/archive/catalog.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "common/base/text.h"
#include "transfer/archive/objects.h"
#include "transfer/base/limits.h"

namespace ringhold::transfer {

namespace {

// Joins a snapshot with the log records that follow it. `logs` are the records of the snapshot's history
// (SnapshotRecord::history), sorted by their first entry.
Span make_span(const Volume& volume, const SnapshotRecord& snapshot, const std::vector<Span::Log>& logs) {
  Span span{.volume = &volume, .snapshot = &snapshot, .last = snapshot.position, .end_time = snapshot.time};
  if (snapshot.is_cache) ++span.end_time;
  for (const Span::Log& log : logs) {
    const LogRecord& record = *log.record;
    const std::uint64_t have = span.last.index.value;
    if (!snapshot.is_cache && (record.last.index.value <= have || record.first > have + 1)) continue;
    for (const UnitChange& change : record.changes) {
      if (change.index > have) span.changes.push_back(&change);
    }
    span.logs.push_back(log);
    span.last = record.last;
    span.end_time = std::max(span.end_time, record.last_time);
  }
  return span;
}

// Converts `value` between the servers' time and the archiver's clock, with the offset of the last ClockMark
// before it. The result is capped at the next ClockMark.
UnixMs convert_time(const Catalog& catalog, const Id128& cluster, UnixMs ClockMark::*from,
                    UnixMs ClockMark::*to, UnixMs value) {
  const ClockMark* before = nullptr;
  const ClockMark* after = nullptr;
  for (const auto& volume : catalog.volumes) {
    if (volume->cluster != cluster) continue;
    for (const ClockMark& mark : volume->marks) {
      if (mark.*from <= value && (before == nullptr || mark.*from >= before->*from)) before = &mark;
      if (mark.*from > value && (after == nullptr || mark.*from < after->*from)) after = &mark;
    }
  }
  const ClockMark* nearest = before != nullptr ? before : after;
  if (nearest == nullptr) return value;
  const UnixMs converted = nearest->*to + (value - nearest->*from);
  return before != nullptr && after != nullptr && after->*to >= before->*to ? std::min(converted, after->*to)
                                                                            : converted;
}

// Lists the index objects. Objects with other names were not written by this program, and are ignored.
Result<void> list_indexes(ObjectStore& store, Catalog& catalog) {
  const Result<std::vector<std::string>> names = store.list("index");
  if (!names) return names.error();
  std::map<std::pair<std::string, std::uint64_t>, std::string> sorted;
  for (const std::string& name : *names) {
    const std::size_t point = name.find('.');
    const std::optional<std::uint64_t> number =
        point == std::string::npos ? std::nullopt : parse_uint64(name.substr(point + 1));
    if (number && time_of_volume(name.substr(0, point)))
      sorted[{name.substr(0, point), *number}] = "index/" + name;
  }
  for (auto& [key, name] : sorted) catalog.indexes[key.first].push_back(std::move(name));
  return {};
}

// Reads one index into the catalog. Returns false if the index no longer exists, because an archiver has
// replaced it since the listing.
Result<bool> read_volume(ObjectStore& store, const std::string& volume_name, const std::string& index,
                         Catalog& catalog) {
  // A store error is returned as an error, and is not recorded as damage.
  Result<std::optional<std::string>> stored = store.get(index);
  if (!stored) return stored.error();
  if (!stored->has_value()) return false;
  const Result<std::string> bytes = unframe_object(index, std::move(**stored));
  std::optional<Volume> volume = bytes ? decode_index(*bytes) : std::nullopt;
  if (volume) {
    volume->name = volume_name;
    catalog.volumes.push_back(std::make_unique<Volume>(std::move(*volume)));
    return true;
  }
  catalog.damage.push_back(
      damaged_object(store, index, bytes ? "it is malformed, or of a newer release" : bytes.error().message));
  // Fall back to the previous index version, which lacks only the last upload.
  const std::vector<std::string>& versions = catalog.indexes[volume_name];
  if (index != versions.back() || versions.size() < 2) return true;
  const Result<bool> read = read_volume(store, volume_name, versions[versions.size() - 2], catalog);
  return read ? Result<bool>(true) : read;
}

}  // namespace

std::vector<Id128> Catalog::clusters() const {
  std::vector<const Volume*> sorted;
  for (const auto& volume : volumes) {
    if (!volume->snapshots.empty() || !volume->logs.empty()) sorted.push_back(volume.get());
  }
  std::stable_sort(sorted.begin(), sorted.end(),
                   [](const Volume* a, const Volume* b) { return a->written_at > b->written_at; });
  std::vector<Id128> clusters;
  for (const Volume* volume : sorted) {
    if (std::find(clusters.begin(), clusters.end(), volume->cluster) == clusters.end())
      clusters.push_back(volume->cluster);
  }
  return clusters;
}

std::vector<Span> Catalog::spans(const Id128& cluster) const {
  std::map<std::uint64_t, std::vector<Span::Log>> histories;
  for (const auto& volume : volumes) {
    for (const LogRecord& record : volume->logs) histories[record.history].push_back({volume.get(), &record});
  }
  for (auto& [history, logs] : histories) {
    std::stable_sort(logs.begin(), logs.end(), [](const Span::Log& a, const Span::Log& b) {
      return a.record->first < b.record->first;
    });
  }
  std::vector<Span> spans;
  for (const auto& volume : volumes) {
    if (volume->cluster != cluster) continue;
    for (const SnapshotRecord& snapshot : volume->snapshots)
      spans.push_back(make_span(*volume, snapshot, histories[snapshot.history]));
  }
  return spans;
}

std::vector<Flush> Catalog::flushes(const Id128& cluster) const {
  std::vector<Flush> flushes;
  for (const auto& volume : volumes) {
    if (volume->cluster != cluster) continue;
    for (const LogRecord& log : volume->logs)
      flushes.insert(flushes.end(), log.flushes.begin(), log.flushes.end());
  }
  std::stable_sort(flushes.begin(), flushes.end(),
                   [](const Flush& a, const Flush& b) { return a.time < b.time; });
  return flushes;
}

UnixMs Catalog::took_over_at(const Id128& cluster) const {
  UnixMs time = 0;
  for (const auto& volume : volumes) {
    if (volume->cluster == cluster) time = std::max(time, volume->took_over_at);
  }
  return time;
}

std::optional<std::uint64_t> Catalog::archive_id() const {
  const auto last = std::ranges::max_element(volumes, {}, [](const std::unique_ptr<Volume>& volume) {
    return std::pair(volume->archive_id != 0, volume->written_at);
  });
  return last != volumes.end() ? std::optional((*last)->archive_id) : std::nullopt;
}

UnixMs Catalog::time_at_clock(const Id128& cluster, UnixMs clock) const {
  return convert_time(*this, cluster, &ClockMark::clock, &ClockMark::time, clock);
}

UnixMs Catalog::clock_at_time(const Id128& cluster, UnixMs time) const {
  return convert_time(*this, cluster, &ClockMark::time, &ClockMark::clock, time);
}

// A running archiver replaces its index every few seconds. If a listed index has disappeared, the listing is
// repeated, and only the indexes that are still missing are read.
Result<Catalog> read_catalog(Tasks& tasks, ObjectStore& store) {
  constexpr int kListingsMax = 10;
  Catalog catalog;
  std::map<std::string, bool> is_read;
  for (int listing = 0; listing < kListingsMax; ++listing) {
    catalog.indexes.clear();
    if (const Result<void> listed = list_indexes(store, catalog); !listed) return listed.error();
    std::vector<std::pair<std::string, std::string>> unread;
    for (const auto& [volume, names] : catalog.indexes) {
      if (!is_read[volume]) unread.emplace_back(volume, names.back());
    }
    const Result<void> read =
        tasks.run_all(unread.size(), limits::kSnapshotsAtOnce, [&](std::size_t at) -> Result<void> {
          const Result<bool> found = read_volume(store, unread[at].first, unread[at].second, catalog);
          if (!found) return found.error();
          is_read[unread[at].first] = *found;
          return {};
        });
    if (!read) return read.error();
    if (std::any_of(unread.begin(), unread.end(), [&](const auto& one) { return !is_read[one.first]; }))
      continue;
    std::sort(catalog.volumes.begin(), catalog.volumes.end(),
              [](const auto& a, const auto& b) { return a->name < b->name; });
    return catalog;
  }
  return Error{
      fmt::format("the indexes of {} change faster than they can be read: try again", store.location())};
}

}  // namespace ringhold::transfer
