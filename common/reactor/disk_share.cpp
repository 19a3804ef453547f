#include "common/reactor/disk_share.h"

#include <algorithm>
#include <utility>

namespace ringhold {

namespace {

// The minimum size of one disk operation on a snapshot. Smaller operations would use up a disk's IOPS quota.
constexpr std::size_t kDiskSliceBytesMin = 32 * limits::kKiB;
// The minimum size of one read of a snapshot that is being sent to a replica. The shard lacks that replica
// meanwhile, so sending gets a larger share of the disk than saving.
constexpr std::size_t kSentSliceBytesMin = 256 * limits::kKiB;
// The lower bound on the target duration of one disk operation on a snapshot. Clients do not notice a shorter
// delay, and timers cannot make a shorter pause.
constexpr std::chrono::microseconds kDiskSliceTimeMin{1000};
// A disk operation on a snapshot counts as stalled if it takes this many times its target duration.
constexpr int kDiskStallFactor = 16;
// While a snapshot is saved, each disk operation is followed by a pause that is a multiple of the operation's
// duration. A stall doubles the factor, and each second of operations without a stall reduces it by 1.
constexpr double kDiskPauseFactorMin = 0.5;
constexpr double kDiskPauseFactorMax = 8;
constexpr std::chrono::microseconds kDiskPauseMax{100'000};
// After this time without a log write, snapshots may use the whole disk.
constexpr auto kLogIdleTime = std::chrono::seconds(1);
// For each byte that is written to the log, saving a snapshot must write or read this many bytes. If the save
// falls behind that ratio, it runs at full speed. A snapshot is written and then read back, so the log grows
// by at most half of the snapshot's size meanwhile.
constexpr std::uint64_t kSavedBytesPerLogByte = 4;

}  // namespace

struct SnapshotThrottle::RangeRead {
  std::string path;
  std::uint64_t offset = 0;
  std::size_t bytes_max = 0;
  ReadDone done;
  std::string bytes;
};

SnapshotThrottle::SnapshotThrottle(const World& world)
    : world_(world), slice_bytes_(kDiskSliceBytesMin), pause_factor_(kDiskPauseFactorMin) {}

// Updates the average duration of log writes. A log write that had to wait for snapshot I/O is left out.
// Otherwise that I/O would raise the average, which would in turn allow longer snapshot I/O.
void SnapshotThrottle::record_log_write(MonoTime began) {
  constexpr int kAveragedWrites = 16;
  log_idle_at_ = now() + kLogIdleTime;
  if (slice_ended_ > began) return;
  // Cap the sample, because one stalled write says little about the next.
  const auto took = std::min(now() - began, 2 * target_slice_duration());
  log_write_time_ += (took - log_write_time_) / kAveragedWrites;
}

std::chrono::microseconds SnapshotThrottle::target_slice_duration() const {
  return std::max(kDiskSliceTimeMin, log_write_time_ * 3 / 2);
}

void SnapshotThrottle::adapt_slice_size(std::size_t bytes, MonoTime began) {
  slice_ended_ = now();
  if (now() - began > target_slice_duration()) {
    slice_bytes_ -= slice_bytes_ / 4;
  } else if (bytes >= slice_bytes_) {
    slice_bytes_ += slice_bytes_ / 8;
  }
  slice_bytes_ = std::clamp(slice_bytes_, kDiskSliceBytesMin, limits::kDiskSliceBytesMax);
}

void SnapshotThrottle::begin_save() {
  log_bytes_ = saved_bytes_ = 0;
  slice_bytes_ = kDiskSliceBytesMin;
  pause_factor_ = kDiskPauseFactorMin;
}

bool SnapshotThrottle::should_throttle_save() const {
  return is_log_in_use() &&
         log_bytes_ * kSavedBytesPerLogByte <= saved_bytes_ + limits::kSlicedSnapshotBytesMin;
}

std::size_t SnapshotThrottle::begin_slice() {
  slice_began_ = now();
  return should_throttle_save() ? slice_bytes_ : limits::kDiskSliceBytesMax;
}

void SnapshotThrottle::end_slice(std::size_t bytes, std::function<void()> proceed) {
  const bool was_limited = bytes <= slice_bytes_ && should_throttle_save();
  saved_bytes_ += bytes;
  adapt_slice_size(bytes, slice_began_);
  if (!was_limited) return proceed();
  const std::chrono::duration<double> took = now() - slice_began_;
  const bool has_stalled = took > kDiskStallFactor * target_slice_duration();
  pause_factor_ = std::clamp(has_stalled ? 2 * pause_factor_ : pause_factor_ - took.count(),
                             kDiskPauseFactorMin, kDiskPauseFactorMax);
  pause_owed_ += std::chrono::duration_cast<std::chrono::microseconds>(took * pause_factor_);
  if (pause_owed_ < kDiskSliceTimeMin) return proceed();
  pause_timer_ = world_.scheduler.make_timer(std::move(proceed));
  pause_timer_->start(std::min(std::exchange(pause_owed_, {}), kDiskPauseMax));
}

void SnapshotThrottle::read(const std::string& path, std::uint64_t offset, std::size_t bytes_max,
                            ReadDone done) {
  read_slice(std::make_shared<RangeRead>(RangeRead{path, offset, bytes_max, std::move(done), {}}));
}

void SnapshotThrottle::read_slice(const std::shared_ptr<RangeRead>& reading) {
  std::size_t wanted = reading->bytes_max - reading->bytes.size();
  if (is_log_in_use()) wanted = std::min(wanted, std::max(slice_bytes_, kSentSliceBytesMin));
  const auto on_read = [this, reading, wanted, began = now()](const Result<std::string>& slice) {
    if (!slice) return reading->done(slice.error());
    adapt_slice_size(slice->size(), began);
    reading->bytes += *slice;
    if (slice->size() == wanted && reading->bytes.size() < reading->bytes_max) return read_slice(reading);
    reading->done(std::move(reading->bytes));
  };
  world_.disk.read_range(reading->path, reading->offset + reading->bytes.size(), wanted,
                         guard_.wrap(on_read));
}

}  // namespace ringhold
