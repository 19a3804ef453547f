// The rules for a disk that fills up, as pure functions: see "A full disk" in README.md.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <span>

#include "cluster/raft/types.h"
#include "common/base/limits.h"

namespace ringhold::limits {

// A disk counts as full when less than this share of it is free, or less than so many bytes of a large one.
// Both are less than what makes a replica give up flushed keys, so those go first.
inline constexpr std::uint64_t kDiskMarginShare = 16;
inline constexpr std::uint64_t kDiskMarginBytesMax = 128 * kMiB;
// The end of the reserve, which is kept for writes in progress, elections and starts.
inline constinit Knob kLastReserveBytes = 4 * kMiB;
// The free space is measured again after this much log. On a disk that is nearly full, this is also the limit
// of the writes in progress, and on a full one that of a command, so that the reserve outlasts them.
inline constexpr std::size_t kDiskStepBytes = kMiB;
// Between two attempts to free a full disk by a snapshot.
inline constexpr auto kFreeDiskPause = std::chrono::seconds(3);

}  // namespace ringhold::limits

namespace ringhold::raft_io {

// What a log knows about its own files.
struct LogRoom {
  std::uint64_t allocated_bytes = 0;  // and not written yet, in the current and the spare segment
  std::uint64_t lendable_bytes = 0;   // of these: see SpareSegment::halve
  std::uint64_t finished_bytes = 0;   // in earlier segments, which a snapshot would free
  bool lacks_spare = false;           // there was no room for a whole spare segment
};

struct DiskFacts {
  std::uint64_t free_bytes = 0;
  std::uint64_t size_bytes = 0;
  LogRoom log;

  // A quota refuses space that the file system reports as free.
  std::uint64_t usable_bytes() const {
    return log.lacks_spare && free_bytes >= limits::kLogSegmentBytes ? 0 : free_bytes;
  }
};

inline raft::DiskRoom room_on(const DiskFacts& disk) {
  const std::uint64_t margin =
      std::min(disk.size_bytes / limits::kDiskMarginShare, limits::kDiskMarginBytesMax);
  if (!disk.log.lacks_spare && disk.free_bytes >= margin) return raft::DiskRoom::kEnough;
  const bool has_reserve = disk.log.allocated_bytes + disk.usable_bytes() >= limits::kLastReserveBytes;
  return has_reserve ? raft::DiskRoom::kReserve : raft::DiskRoom::kNone;
}

// Whether the usual amount of writes in progress could reach into the reserve.
inline bool is_nearly_full(const DiskFacts& disk) {
  return disk.size_bytes > 0 && disk.free_bytes < limits::kProposedBytesMax + limits::kLogSegmentBytes;
}

// The room of the best majority among the voters that answer; if those are too few, of all of them. Sorts
// `rooms`.
inline raft::DiskRoom room_of_majority(std::span<raft::DiskRoom> rooms, std::size_t quorum) {
  if (rooms.empty()) return raft::DiskRoom::kEnough;
  std::sort(rooms.begin(), rooms.end());
  return rooms[std::min(quorum, rooms.size()) - 1];
}

struct SnapshotSizes {
  std::uint64_t old_bytes = 0;
  std::uint64_t new_bytes = 0;
};

// Whether a new snapshot fits, and frees more than it takes.
inline bool snapshot_makes_room(const DiskFacts& disk, SnapshotSizes sizes) {
  return sizes.new_bytes <= disk.usable_bytes() + disk.log.lendable_bytes &&
         sizes.new_bytes + limits::kDiskStepBytes <= sizes.old_bytes + disk.log.finished_bytes;
}

}  // namespace ringhold::raft_io
