#include "transfer/archive/archive_writer.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "common/base/bug.h"
#include "transfer/archive/objects.h"
#include "transfer/base/limits.h"

namespace ringhold::transfer {

ArchiveWriter::ArchiveWriter(Tasks& tasks, ObjectStore& store, Catalog catalog, const Options& options)
    : tasks_(tasks), store_(store), catalog_(std::move(catalog)), options_(options) {
  const auto is_own = [this](const auto& volume) { return volume->cluster == options_.cluster; };
  const bool takes_over = !catalog_.volumes.empty() && catalog_.damage.empty() &&
                          std::none_of(catalog_.volumes.begin(), catalog_.volumes.end(), is_own);
  took_over_at_ = takes_over ? tasks_.wall_ms() : catalog_.took_over_at(options_.cluster);
  const std::optional<std::uint64_t> known = catalog_.archive_id();
  archive_id_ = known ? *known : tasks_.world().rng.next() | 1U;
  begin_volume();
}

void ArchiveWriter::begin_volume() {
  current_volume_ = catalog_.volumes.emplace_back(std::make_unique<Volume>()).get();
  current_volume_->name = make_volume_name(options_.cluster, tasks_.wall_ms(), tasks_.world().rng.next());
  current_volume_->cluster = options_.cluster;
  current_volume_->is_finished = options_.follows;
  current_volume_->took_over_at = took_over_at_;
  current_volume_->archive_id = archive_id_;
  volumes_in_order_.push_back(&(own_volumes_[current_volume_] = {current_volume_}));
  volume_begun_at_ = tasks_.now();
}

void ArchiveWriter::renew_volume(std::chrono::milliseconds age) {
  if (tasks_.now() - volume_begun_at_ >= age) begin_volume();
}

ObjectRun ArchiveWriter::new_objects() {
  return {.number = object_run_count_++};
}

Result<void> ArchiveWriter::put(const Volume& volume, ObjectRun& run, std::string_view body, bool is_log) {
  const PutOptions options{is_log, options_.reads_back && !(is_log && options_.follows)};
  const Result<std::size_t> size = put_object(store_, volume.object_name(run, run.count), body, options);
  if (!size && !broken("index-before-object")) return size.error();
  ++run.count;
  run.bytes += body.size();
  bytes_written_ += size ? *size : 0;
  return {};
}

void ArchiveWriter::abandon(const Volume& volume, const ObjectRun& run) {
  if (run.count > 0) abandoned_objects_.emplace_back(&volume, run);
}

// Objects that cannot be deleted now are deleted later, when retention deletes their whole folder (volume).
void ArchiveWriter::remove_abandoned() {
  for (const auto& [volume, run] : std::exchange(abandoned_objects_, {})) {
    for (std::uint32_t place = 0; place < run.count; ++place) {
      if (!store_.remove(volume->object_name(run, place))) return;
    }
  }
}

void ArchiveWriter::compare_clocks(UnixMs time, UnixMs clock_before, UnixMs clock_after) {
  constexpr UnixMs kSameClockMs = 1000;
  constexpr UnixMs kSameOffsetMs = 250;
  const bool agree = time >= clock_before - kSameClockMs && time <= clock_after + kSameClockMs;
  const ClockMark mark{clock_after, agree ? clock_after : time};
  std::vector<ClockMark>& marks = current_volume_->marks;
  if (!marks.empty() &&
      std::abs((marks.back().time - marks.back().clock) - (mark.time - mark.clock)) <= kSameOffsetMs)
    return;
  // The first ClockMark is dated back to the start of the volume, because the volume's snapshots and its
  // first restorable time are older than this comparison of the clocks.
  const UnixMs back =
      marks.empty() ? std::chrono::ceil<std::chrono::milliseconds>(tasks_.now() - volume_begun_at_).count()
                    : 0;
  marks.push_back({mark.clock - back, mark.time - back});
  touch(*current_volume_);
}

Result<void> ArchiveWriter::publish() {
  for (std::size_t at = 0; at < volumes_in_order_.size(); ++at) {
    if (!std::exchange(volumes_in_order_[at]->is_changed, false)) continue;
    if (Result<void> published = publish(*volumes_in_order_[at]); !published) {
      volumes_in_order_[at]->is_changed = true;
      return published;
    }
  }
  return {};
}

Result<void> ArchiveWriter::publish(OwnVolume& own) {
  Volume& volume = *own.volume;
  volume.written_at = tasks_.wall_ms();
  const std::string index = encode_index(volume);
  std::map<std::uint64_t, std::uint64_t> lasts = published_index_by_history_;
  for (const LogRecord& log : volume.logs)
    lasts[log.history] = std::max(lasts[log.history], log.last.index.value);
  if (&volume == current_volume_ && index.size() > limits::index_bytes) begin_volume();
  const PutOptions options{.compresses = true, .reads_back = options_.reads_back && !options_.follows};
  if (const Result<std::size_t> stored = put_object(store_, volume.index_name(++own.indexes), index, options);
      !stored)
    return stored.error();
  published_index_by_history_ = std::move(lasts);
  // Keep the previous version of the index. A concurrent directory listing may miss both a name that is being
  // added and a name that is being removed.
  while (own.removed + 2 < own.indexes && store_.remove(volume.index_name(own.removed + 1))) ++own.removed;
  return {};
}

std::uint64_t ArchiveWriter::published(std::uint64_t history) const {
  const auto found = published_index_by_history_.find(history);
  return found == published_index_by_history_.end() ? 0 : found->second;
}

void ArchiveWriter::mark_finished() {
  for (OwnVolume* own : volumes_in_order_) own->volume->is_finished = own->is_changed = true;
}

}  // namespace ringhold::transfer
