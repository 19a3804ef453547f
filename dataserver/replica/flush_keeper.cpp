#include "dataserver/replica/flush_keeper.h"

#include <algorithm>
#include <numeric>
#include <tuple>
#include <utility>

#include "common/base/log.h"

namespace ringhold {

namespace {

// The files that are kept for undo-flush are not deleted for this long after a read, because undo-flush reads
// each shard twice, and reads the other shards in between.
constexpr std::chrono::minutes kFlushReadTime{15};
constexpr std::chrono::seconds kFlushCheckInterval{1};
// The minimum time between two deletions of kept files because the disk is full. A stalled log write is
// retried after a second, and only then is it known whether enough space was freed.
constexpr std::chrono::milliseconds kFullDiskPause{1500};

std::uint64_t keys_of(const FlushRecord& flush) {
  std::uint64_t sum = 0;
  for (const auto& [database, keys] : flush.keys) sum += keys;
  return sum;
}

bool is_wholly_undone(const FlushRecord& flush) {
  return flush.undone.any() &&
         std::ranges::all_of(flush.keys, [&flush](const auto& item) { return flush.undone.has(item.first); });
}

}  // namespace

FlushKeeper::FlushKeeper(Clock& clock, raft_io::Driver& driver, DiskGauge disk)
    : clock_(clock), driver_(driver), kept_history_(driver.kept()), measure_disk_(std::move(disk)) {}

// Decodes the FlushRecords that were found on disk at startup. An unreadable record gets the time 0, so it
// expires.
void FlushKeeper::decode_new_records() {
  const std::vector<raft_io::KeptPoint>& points = kept_history_.list().points;
  while (flushes_.size() < points.size())
    flushes_.push_back(decode_flush_record(points[flushes_.size()].note).value_or(FlushRecord()));
}

void FlushKeeper::add(raft::Position entry, std::uint32_t number, FlushRecord flush) {
  if (keep_duration().count() == 0) return;
  decode_new_records();
  flush.is_unusual = is_unusual(flush, flushes_);
  const bool has_keys = flush.has_content();
  // An emptied shard would take a snapshot immediately and drop its log, and `backup --no-snapshot` would
  // then not find the flush.
  if (has_keys) driver_.postpone_snapshot();
  if (!kept_history_.add(entry, number, encode_flush_record(flush), has_keys)) return;
  flushes_.push_back(std::move(flush));
  if (has_keys) {
    stats_.newest = flushes_.back().time;
    stats_.kept_until = stats_.newest + keep_duration().count();
  }
  if (flushes_.size() >= 2 * limits::kKeptFlushesMax) forget_surplus_flushes();
}

// Records that a flush was undone, forgotten or completed. A restart replays old entries when the list
// already has the flushes of later entries, and those later flushes must not be affected.
void FlushKeeper::mark(raft::Position entry, const FlushMark& mark) {
  decode_new_records();
  const std::vector<raft_io::KeptPoint>& points = kept_history_.list().points;
  for (std::size_t at = 0; at < points.size() && points[at].entry.index.value <= entry.index.value; ++at) {
    FlushRecord& flush = flushes_[at];
    const bool is_at_place = points[at].entry.index.value == mark.entry && points[at].number == mark.number;
    if (mark.id != 0 ? flush.id != mark.id : !is_at_place) continue;
    switch (mark.kind) {
      case FlushMark::Kind::kUndone:
        flush.undone.add(mark.databases);
        break;
      case FlushMark::Kind::kLoaded:
        flush.loaded.add(mark.databases);
        break;
      case FlushMark::Kind::kForgotten:
        flush.is_forgotten = true;
        if (points[at].has_files()) kept_history_.drop_files(at);
        break;
    }
    kept_history_.set_note(at, encode_flush_record(flush));
  }
  update_stats();
}

void FlushKeeper::on_read() {
  protected_until_ = clock_.turn_time() + kFlushReadTime;
}

void FlushKeeper::tick(UnixMs now) {
  decode_new_records();
  if (!is_being_read()) forget_expired_flushes(now);
  if (flushes_.size() > limits::kKeptFlushesMax) forget_surplus_flushes();
  free_disk_space();
  update_stats();
  kept_history_.tick();
}

void FlushKeeper::forget_flushes(const std::vector<bool>& is_removed) {
  kept_history_.forget(is_removed);
  std::vector<FlushRecord> left;
  for (std::size_t at = 0; at < is_removed.size(); ++at) {
    if (!is_removed[at]) left.push_back(std::move(flushes_[at]));
  }
  flushes_ = std::move(left);
}

void FlushKeeper::forget_expired_flushes(UnixMs now) {
  const auto has_expired = [&](const FlushRecord& flush) {
    return keep_duration().count() == 0 || now - flush.time >= keep_duration().count();
  };
  if (std::none_of(flushes_.begin(), flushes_.end(), has_expired)) return;
  std::vector<bool> is_removed(flushes_.size());
  std::transform(flushes_.begin(), flushes_.end(), is_removed.begin(), has_expired);
  forget_flushes(is_removed);
}

// Forgets the least valuable flushes beyond the limit. The newest flush always stays, because it tells a
// restart which flushes in the log are already known.
void FlushKeeper::forget_surplus_flushes() {
  const std::vector<FlushRank> ranks = rank_flushes(flushes_);
  std::vector<std::size_t> order(flushes_.size() - 1);
  std::iota(order.begin(), order.end(), 0);
  std::stable_sort(order.begin(), order.end(),
                   [&](std::size_t a, std::size_t b) { return ranks[a] < ranks[b]; });
  std::vector<bool> is_removed(flushes_.size());
  for (std::size_t at = 0; at < flushes_.size() - limits::kKeptFlushesMax; ++at) {
    is_removed[order[at]] = true;
    if (ranks[order[at]] != FlushRank::kRoutine && kept_history_.list().points[order[at]].has_files())
      warn_cannot_undo(flushes_[order[at]], "there are too many flushes");
  }
  forget_flushes(is_removed);
}

void FlushKeeper::free_disk_space() {
  const std::vector<raft_io::KeptPoint>& points = kept_history_.list().points;
  const auto has_files = [](const raft_io::KeptPoint& point) { return point.has_files(); };
  const bool lacks_room = driver_.take_lack_of_room();
  if (std::none_of(points.begin(), points.end(), has_files)) return driver_.end_postponement();
  const MonoTime now = clock_.turn_time();
  const bool is_full = lacks_room && now >= next_deletion_at_;
  const std::optional<DiskSpace> disk = measure_disk_ ? measure_disk_() : std::nullopt;
  const bool is_short = missing_disk_bytes(disk, is_full) > 0;
  if (kept_history_.is_removing() || (!is_short && (now < next_check_at_ || is_being_read()))) return;
  next_check_at_ = now + kFlushCheckInterval;
  if (is_full) next_deletion_at_ = now + kFullDiskPause;

  const std::vector<FlushRank> ranks = rank_flushes(flushes_);
  std::vector<FlushFiles> files;
  std::vector<std::vector<std::size_t>> members;  // For each element of `files`, the indexes of its flushes.
  bool has_shared = false;
  for (std::size_t at = 0; at < points.size(); ++at) {
    const raft_io::KeptPoint& point = points[at];
    has_shared = has_shared || (point.has_files() && kept_history_.is_shared(point));
    if (!point.has_files() || kept_history_.is_shared(point)) continue;
    if (members.empty() || points[members.back().back()].snapshot != point.snapshot) {
      files.emplace_back();
      members.emplace_back();
    }
    members.back().push_back(at);
    FlushFiles& own = files.back();
    std::tie(own.rank, own.keys) =
        std::max(std::pair(own.rank, own.keys), {ranks[at], keys_of(flushes_[at])});
  }
  for (std::size_t group = 0; group < files.size(); ++group) {
    for (const std::string& name : points[members[group].back()].files())
      files[group].bytes += kept_history_.bytes_of(name).value_or(0);
  }
  const std::vector<std::size_t> chosen = choose_files_to_delete(files, disk, is_full);
  for (const std::size_t group : chosen) {
    for (const std::size_t at : members[group]) {
      if (ranks[at] != FlushRank::kRoutine) warn_cannot_undo(flushes_[at], "the disk is short");
      kept_history_.drop_files(at);
    }
  }
  if (!has_shared || (is_short && chosen.empty())) driver_.end_postponement();
}

void FlushKeeper::warn_cannot_undo(const FlushRecord& flush, std::string_view why) const {
  log::warn("{}: this replica can no longer undo the flush of {} keys {} s ago", why, keys_of(flush),
            std::max<UnixMs>(clock_.wall_ms() - flush.time, 0) / 1000);
}

void FlushKeeper::update_stats() {
  stats_ = {};
  const std::vector<FlushRank> ranks = rank_flushes(flushes_);
  for (std::size_t at = 0; at < flushes_.size(); ++at) {
    const FlushRecord& flush = flushes_[at];
    if (is_wholly_undone(flush)) continue;
    if (kept_history_.list().points[at].has_files()) {
      stats_.newest = flush.time;
      stats_.kept_until = flush.time + keep_duration().count();
    } else if (ranks[at] != FlushRank::kRoutine && !flush.keys.empty()) {
      stats_.given_up = flush.time;
    }
  }
}

}  // namespace ringhold
