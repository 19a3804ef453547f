#include "cluster/raft_io/kept_history.h"

#include <algorithm>
#include <set>
#include <utility>

#include "common/base/bug.h"
#include "common/base/log.h"

namespace ringhold::raft_io {

namespace {

using PointState = KeptPoint::State;

constexpr std::size_t kKeptListBytesMax = 16 * limits::kMiB;
// The minimum pause between two saves of the list. It is needed because an application may flush many times a
// second.
constexpr std::chrono::seconds kKeptRoundPause{1};
// Linking is given up after this many attempts. A recovery point that waits for its links keeps the log from
// being compacted, and some file systems do not support hard links.
constexpr int kKeptAttempts = 3;

}  // namespace

KeptHistory::KeptHistory(const World& world, std::string directory, SnapshotFiles& snapshots,
                         std::chrono::milliseconds keep)
    : world_(world),
      directory_(std::move(directory)),
      snapshots_(snapshots),
      list_{.keep = keep},
      saver_(world.disk) {}

std::string KeptHistory::path_of(const std::string& name) const {
  return fmt::format("{}/{}{}", directory_, kKeptPrefix, name);
}

// --- the start ---

void KeptHistory::open(const Identity& identity) {
  list_ = {identity.cluster, identity.shard, identity.replica.value, identity.shard_name, list_.keep, {}};
  find_files();
  const std::string path = fmt::format("{}/{}", directory_, kKeptListName);
  if (!world_.disk.file_exists(path)) return;
  has_unsaved_changes_ = true;
  const Result<std::string> bytes = world_.disk.read_file(path, kKeptListBytesMax);
  std::optional<KeptList> found = bytes ? decode_kept_list(*bytes) : std::nullopt;
  if (!found) return log::warn("{} cannot be read: this replica cannot undo earlier flushes", path);
  if (found->replica == list_.replica && found->shard == list_.shard) list_.points = std::move(found->points);
  for (KeptPoint& point : list_.points) {
    const std::vector<std::string> names = point.files();
    const auto is_there = [this](const std::string& name) { return file_sizes_.contains(name); };
    if (point.last_segment != 0 && std::all_of(names.begin(), names.end(), is_there)) continue;
    // A crash can leave a recovery point without its files: they are removed before the list is updated, and
    // linked after the point is added.
    if (point.has_files()) begin_at_newest(point);
  }
}

void KeptHistory::find_files() {
  const Result<std::vector<std::string>> names = world_.disk.list_directory(directory_);
  for (const std::string& name : names ? *names : std::vector<std::string>()) {
    if (!name.starts_with(kKeptPrefix)) continue;
    const auto file = world_.disk.open_file(directory_ + "/" + name);
    file_sizes_[name.substr(kKeptPrefix.size())] = file ? (*file)->size() : 0;
    has_unsaved_changes_ = true;
  }
}

void KeptHistory::begin(const LogStore& log, const raft::Core& core) {
  log_ = &log;
  core_ = &core;
}

// --- points ---

bool KeptHistory::add(raft::Position entry, std::uint32_t number, std::string note, bool needs_files) {
  std::vector<KeptPoint>& points = list_.points;
  if (!points.empty() &&
      std::pair(entry.index, number) <= std::pair(points.back().entry.index, points.back().number))
    return false;
  KeptPoint& point = points.emplace_back(KeptPoint{entry, number, std::move(note)});
  has_unsaved_changes_ = true;
  if (needs_files) begin_at_newest(point);
  return true;
}

// Bases the recovery point on the newest snapshot. If that snapshot is already past the point, the point gets
// no files.
void KeptHistory::begin_at_newest(KeptPoint& point) {
  point = {point.entry, point.number, std::move(point.note)};
  const raft::SnapshotMeta* newest = snapshots_.newest();
  if (newest != nullptr && newest->position.index >= point.entry.index) return;
  point.state = PointState::kPending;
  if (newest == nullptr) return;
  point.snapshot = snapshot_name(*newest);
  point.snapshot_index = newest->position.index;
  if (pins_.emplace(newest->position.index, newest->id).second) snapshots_.pin({newest->id}, *newest);
}

void KeptHistory::set_note(std::size_t point, std::string note) {
  list_.points[point].note = std::move(note);
  has_unsaved_changes_ = true;
}

void KeptHistory::drop_files(std::size_t point) {
  list_.points[point].state = PointState::kWithoutFiles;
  has_unsaved_changes_ = has_dropped_files_ = true;
}

void KeptHistory::forget(const std::vector<bool>& is_removed) {
  std::vector<KeptPoint> left;
  for (std::size_t at = 0; at < is_removed.size(); ++at) {
    if (!is_removed[at]) left.push_back(std::move(list_.points[at]));
  }
  list_.points = std::move(left);
  has_unsaved_changes_ = true;
}

bool KeptHistory::is_shared(const KeptPoint& point) const {
  const raft::SnapshotMeta* newest = snapshots_.newest();
  return newest == nullptr ? point.snapshot.empty()
                           : newest->position.index == point.snapshot_index && !point.snapshot.empty();
}

std::optional<std::uint64_t> KeptHistory::bytes_of(const std::string& name) const {
  const auto found = file_sizes_.find(name);
  return found != file_sizes_.end() ? std::optional(found->second) : std::nullopt;
}

std::optional<raft::LogIndex> KeptHistory::needs_log_from() const {
  for (const KeptPoint& point : list_.points) {
    if (point.state == PointState::kPending) return point.snapshot_index.next();
  }
  return std::nullopt;
}

void KeptHistory::unpin_unneeded() {
  const std::optional<raft::LogIndex> needed = needs_log_from();
  while (!pins_.empty() && (!needed || pins_.begin()->first.next() < *needed)) {
    snapshots_.unpin({pins_.begin()->second});
    pins_.erase(pins_.begin());
  }
}

// Finds the log segments that the recovery point needs. This is also done if its files are already linked,
// because a restart moves the log's last write into a new segment.
void KeptHistory::find_segments(KeptPoint& point) {
  if (!point.has_files()) return;
  if (point.entry.index > core_->durable()) {
    has_unsaved_changes_ = has_unsaved_changes_ || point.state == PointState::kPending;
    return;
  }
  const std::optional<std::uint32_t> last = log_->segment_of(point.entry.index);
  if (point.state == PointState::kPending) {
    const std::optional<std::uint32_t> first = log_->first_segment_from(point.snapshot_index.next());
    if (!first || !last) return give_up(point, "the leader's snapshot has replaced its log");
    point.first_segment = *first;
  }
  point.last_segment = std::max(point.last_segment, last.value_or(0));
}

void KeptHistory::give_up(KeptPoint& point, std::string_view why) {
  log::warn("this replica cannot keep what undoes the flush in entry {}: {}", point.entry.index.value, why);
  point.state = PointState::kWithoutFiles;
  has_unsaved_changes_ = true;
}

// --- linking files and saving the list ---

void KeptHistory::tick() {
  if (has_unsaved_changes_ && !is_saving_ && log_ != nullptr &&
      (has_dropped_files_ || world_.clock.turn_time() >= next_round_at_))
    begin_round();
}

void KeptHistory::store(std::function<void()> done) {
  if (log_ == nullptr || (!has_unsaved_changes_ && !is_saving_) || broken("flush-not-linked")) return done();
  (has_unsaved_changes_ ? next_store_callbacks_ : store_callbacks_).push_back(std::move(done));
  if (!is_saving_) begin_round();
}

void KeptHistory::begin_round() {
  is_saving_ = true;
  has_unsaved_changes_ = has_dropped_files_ = false;
  next_round_at_ = world_.clock.turn_time() + kKeptRoundPause;
  store_callbacks_ = std::exchange(next_store_callbacks_, {});
  std::set<std::string> needed;
  std::pair<std::uint32_t, std::uint32_t> listed;  // The first and last segment of the previous point.
  for (KeptPoint& point : list_.points) {
    find_segments(point);
    if (!point.has_files() || point.last_segment == 0) continue;
    if (!point.snapshot.empty()) needed.insert(point.snapshot);
    const std::pair own(point.first_segment, point.last_segment);
    if (std::exchange(listed, own) == own) continue;
    for (std::string& name : point.files()) needed.insert(std::move(name));
  }
  for (const auto& [name, bytes] : file_sizes_) {
    if (needed.erase(name) == 0) files_to_remove_.push_back(name);
  }
  files_to_link_.assign(needed.begin(), needed.end());
  remove_next();
}

// A failure is ignored. The file only wastes space, and the next start tries again.
void KeptHistory::remove_next() {
  if (files_to_remove_.empty()) return link_next();
  file_sizes_.erase(files_to_remove_.front());
  world_.disk.remove_file(path_of(files_to_remove_.front()),
                          guard_.wrap([this](const Result<void>& /*outcome*/) {
                            files_to_remove_.pop_front();
                            remove_next();
                          }));
}

void KeptHistory::link_next() {
  if (files_to_link_.empty()) {
    failed_rounds_ = 0;
    for (KeptPoint& point : list_.points) {
      if (point.state == PointState::kPending && point.last_segment != 0) point.state = PointState::kKept;
    }
    return save_list();
  }
  world_.disk.link_file(directory_ + "/" + files_to_link_.front(), path_of(files_to_link_.front()),
                        guard_.wrap([this](const Result<void>& outcome) { on_linked(outcome); }));
}

void KeptHistory::on_linked(const Result<void>& outcome) {
  if (outcome) {
    const auto file = world_.disk.open_file(path_of(files_to_link_.front()));
    file_sizes_[files_to_link_.front()] = file ? (*file)->size() : 0;
    files_to_link_.pop_front();
    return link_next();
  }
  has_unsaved_changes_ = true;
  if (++failed_rounds_ >= kKeptAttempts) {
    for (KeptPoint& point : list_.points) {
      const std::vector<std::string> names = point.files();
      if (std::count(names.begin(), names.end(), files_to_link_.front()) > 0)
        give_up(point, outcome.error().message);
    }
  }
  files_to_link_.clear();
  save_list();
}

void KeptHistory::save_list() {
  unpin_unneeded();
  const std::string path = fmt::format("{}/{}", directory_, kKeptListName);
  if (list_.points.empty())
    return world_.disk.remove_file(path,
                                   guard_.wrap([this](const Result<void>& /*outcome*/) { end_round(); }));
  saver_.save(path, encode_kept_list(list_), [this](const Result<void>& outcome) {
    has_unsaved_changes_ = has_unsaved_changes_ || !outcome;
    end_round();
  });
}

void KeptHistory::end_round() {
  is_saving_ = false;
  const std::vector<std::function<void()>> callers = std::exchange(store_callbacks_, {});
  if (!next_store_callbacks_.empty()) begin_round();
  const Guard::Watch life = guard_.watch();
  for (const std::function<void()>& done : callers) {
    if (!life.expired()) done();
  }
}

}  // namespace ringhold::raft_io
