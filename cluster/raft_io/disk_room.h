// Pure functions with the rules for a disk that is filling up. See "A full disk" in README.md.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <span>

#include "cluster/raft/types.h"
#include "common/base/limits.h"

namespace ringhold::limits {

// A disk counts as full when its free space is below the smaller of two margins: its size divided by
// kDiskMarginShare, and kDiskMarginBytesMax. A replica discards the data for undoing flushes before either
// margin is reached.
inline constexpr std::uint64_t kDiskMarginShare = 16;
inline constexpr std::uint64_t kDiskMarginBytesMax = 128 * kMiB;
// The amount of reserved disk space that commands never use. It is kept for writes in progress, elections and
// restarts.
inline constinit Knob last_reserve_bytes = 4 * kMiB;
// The free space is measured again after this many bytes of log. On a nearly full disk, this also limits the
// writes in progress. On a full disk, it limits the size of a command. So the reserved disk space is never
// used up by surprise.
inline constexpr std::size_t kDiskStepBytes = kMiB;
// The pause between two attempts to free a full disk by taking a snapshot.
inline constexpr auto kFreeDiskPause = std::chrono::seconds(3);

}  // namespace ringhold::limits

namespace ringhold::raft_io {

// The disk space that the log's own files occupy.
struct LogDiskUsage {
  // The number of allocated but unwritten bytes, in the current log segment and in the segment that is
  // preallocated to follow it.
  std::uint64_t allocated_bytes = 0;
  // The part of `allocated_bytes` that SpareSegment::halve() could give back.
  std::uint64_t lendable_bytes = 0;
  std::uint64_t finished_bytes = 0;  // The size of the earlier segments, which a snapshot would free.
  // True if the disk had no space to preallocate the next log segment at its full size.
  bool lacks_spare = false;
};

struct DiskFacts {
  std::uint64_t free_bytes = 0;
  std::uint64_t size_bytes = 0;
  LogDiskUsage log;

  // Returns the number of free bytes that can really be written. If preallocating the next log segment failed
  // although there seems to be space, a quota is refusing space that the file system reports as free.
  std::uint64_t usable_bytes() const {
    return log.lacks_spare && free_bytes >= limits::kLogSegmentBytes ? 0 : free_bytes;
  }
};

inline raft::DiskRoom room_on(const DiskFacts& disk) {
  const std::uint64_t margin =
      std::min(disk.size_bytes / limits::kDiskMarginShare, limits::kDiskMarginBytesMax);
  if (!disk.log.lacks_spare && disk.free_bytes >= margin) return raft::DiskRoom::kEnough;
  const bool has_reserve = disk.log.allocated_bytes + disk.usable_bytes() >= limits::last_reserve_bytes;
  return has_reserve ? raft::DiskRoom::kReserve : raft::DiskRoom::kNone;
}

// Returns true if the usual amount of writes in progress could reach into the disk space that is reserved for
// emergencies.
inline bool is_nearly_full(const DiskFacts& disk) {
  return disk.size_bytes > 0 && disk.free_bytes < limits::kProposedBytesMax + limits::kLogSegmentBytes;
}

// Returns the best disk state that a majority of the voters has. `rooms` has the state of each voter that
// answers. If they are fewer than `quorum`, the worst of them counts. Sorts `rooms`.
inline raft::DiskRoom room_of_majority(std::span<raft::DiskRoom> rooms, std::size_t quorum) {
  if (rooms.empty()) return raft::DiskRoom::kEnough;
  std::sort(rooms.begin(), rooms.end());
  return rooms[std::min(quorum, rooms.size()) - 1];
}

struct SnapshotSizes {
  std::uint64_t old_bytes = 0;
  std::uint64_t new_bytes = 0;
};

// Returns true if a new snapshot fits on the disk, and frees more space than it takes.
inline bool snapshot_makes_room(const DiskFacts& disk, SnapshotSizes sizes) {
  return sizes.new_bytes <= disk.usable_bytes() + disk.log.lendable_bytes &&
         sizes.new_bytes + limits::kDiskStepBytes <= sizes.old_bytes + disk.log.finished_bytes;
}

}  // namespace ringhold::raft_io
