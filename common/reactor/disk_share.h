// SnapshotThrottle: keeps snapshots from delaying writes to a log on the same disk.
//
// A log write has to wait for whatever the disk is doing. So while the log is in use, a snapshot is written
// and read in slices that take only slightly longer than a log write. A save also pauses between slices. It
// pauses longer after a stall, because a stall is how a throttled disk shows that its quota is used up.
//
// The object lives on one loop. It runs no callback after its destruction.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "common/base/guard.h"
#include "common/base/limits.h"
#include "common/reactor/world.h"

namespace ringhold::limits {

// Smaller snapshots are not throttled, because they finish before throttling would help.
inline constexpr std::uint64_t kSlicedSnapshotBytesMin = 8 * kMiB;
// The maximum size of one disk operation on a snapshot. It is limited because the data is held in memory.
inline constexpr std::size_t kDiskSliceBytesMax = 32 * kMiB;

}  // namespace ringhold::limits

namespace ringhold {

class SnapshotThrottle {
 public:
  explicit SnapshotThrottle(const World& world);

  void record_log_bytes(std::uint64_t bytes) { log_bytes_ += bytes; }
  // Called when a log write has finished. `began` is a value of Clock::listening_time().
  void record_log_write(MonoTime began);

  // Only one save may run at a time. Before each disk operation, the save calls begin_slice(), which returns
  // the maximum size of the operation. Afterwards it calls end_slice(), which calls `proceed` either
  // immediately or after a pause.
  void begin_save();
  std::size_t begin_slice();
  void end_slice(std::size_t bytes, std::function<void()> proceed);

  // read() is Disk::read_range() for a snapshot that is being sent. It reads in slices, but does not pause.
  using ReadDone = std::function<void(Result<std::string>)>;
  void read(const std::string& path, std::uint64_t offset, std::size_t bytes_max, ReadDone done);

 private:
  struct RangeRead;

  MonoTime now() const { return world_.clock.listening_time(); }
  bool is_log_in_use() const { return now() < log_idle_at_; }
  bool should_throttle_save() const;
  std::chrono::microseconds target_slice_duration() const;
  void adapt_slice_size(std::size_t bytes, MonoTime began);
  // `reading` is a shared_ptr because the disk's callback must be copyable.
  void read_slice(const std::shared_ptr<RangeRead>& reading);

  World world_;
  // The moving average of the duration of log writes, without the writes that overlapped snapshot I/O.
  std::chrono::microseconds log_write_time_{0};
  // The log counts as idle from this time on, unless it is written again.
  MonoTime log_idle_at_;
  // The current size of one disk operation on a snapshot while the log is in use.
  std::size_t slice_bytes_;
  MonoTime slice_began_;         // When the last disk operation for saving a snapshot began.
  MonoTime slice_ended_;         // When the last disk operation for saving or sending a snapshot ended.
  std::uint64_t log_bytes_ = 0;  // The number of bytes written to the log since saving the snapshot began.
  // The number of bytes of the snapshot that have been written, plus those read back.
  std::uint64_t saved_bytes_ = 0;
  // The length of the pause after a disk operation, as a multiple of the operation's duration.
  double pause_factor_;
  // The sum of the pauses that were put off because each was too short for a timer.
  std::chrono::microseconds pause_owed_{0};
  std::unique_ptr<Timer> pause_timer_;
  Guard guard_;
};

}  // namespace ringhold
