// DiskShare: keeps snapshots from delaying the log that is on the same disk.
//
// A write of the log waits for whatever the disk is doing. So while the log is in use, a snapshot is written
// and read in slices that take little longer than a write of the log does by itself. A save also pauses
// between slices, and pauses longer after a stall: that is how a disk shows that a quota is used up.
//
// Lives on one loop. No callback follows its destruction.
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

// A smaller snapshot is over before slices would help.
inline constexpr std::uint64_t kSlicedSnapshotBytesMin = 8 * kMiB;
// A slice is held in memory.
inline constexpr std::size_t kDiskSliceBytesMax = 32 * kMiB;

}  // namespace ringhold::limits

namespace ringhold {

class DiskShare {
 public:
  explicit DiskShare(const World& world);

  void record_log_bytes(std::uint64_t bytes) { log_bytes_ += bytes; }
  // A write of the log has ended. `began` is by Clock::listening_time.
  void record_log_write(MonoTime began);

  // One save at a time. It asks begin_slice() for the most bytes that its next operation may have, and
  // reports the end of that operation. `go_on` is called after the pause, or at once.
  void begin_save();
  std::size_t begin_slice();
  void end_slice(std::size_t bytes, std::function<void()> go_on);

  // Disk::read_range for a snapshot that is sent: in slices, without pauses.
  using ReadDone = std::function<void(Result<std::string>)>;
  void read(const std::string& path, std::uint64_t offset, std::size_t bytes_max, ReadDone done);

 private:
  struct Reading;

  MonoTime now() const { return world_.clock.listening_time(); }
  bool is_log_in_use() const { return now() < log_idle_at_; }
  bool save_gives_way() const;
  std::chrono::microseconds slice_time() const;
  void record_slice(std::size_t bytes, MonoTime began);
  // Shared with the disk's callback, which must be copyable.
  void read_slice(const std::shared_ptr<Reading>& reading);

  World world_;
  std::chrono::microseconds log_write_time_{0};  // the moving average of those that met no slice
  MonoTime log_idle_at_;
  std::size_t slice_bytes_;
  MonoTime slice_began_;           // the last one of a save
  MonoTime slice_ended_;           // the last one of any kind
  std::uint64_t log_bytes_ = 0;    // since the save began
  std::uint64_t saved_bytes_ = 0;  // written and read back
  double pause_factor_;
  std::chrono::microseconds pause_owed_{0};
  std::unique_ptr<Timer> pause_;
  Guard guard_;
};

}  // namespace ringhold
