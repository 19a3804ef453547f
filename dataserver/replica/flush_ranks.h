// A replica keeps files from which recent flushes can be undone. These functions decide which files it
// deletes first. An application that flushes routinely must neither fill the disk nor displace the data of an
// accidental flush. The functions do no I/O.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "common/base/limits.h"
#include "common/process/process_probe.h"
#include "dataserver/replica/flush_record.h"

namespace ringhold {

namespace limits {

// To decide whether a flush is unusual, it is compared with the flushes in this period before it.
inline constexpr std::chrono::milliseconds kUsualFlushTime = std::chrono::hours(1);
// The files that are kept to undo routine flushes may use at most this many bytes, and at most a quarter of
// the space that would be free without them.
inline constexpr std::uint64_t kRoutineFlushBytesMax = 2 * kGiB;
// Disk space is short if the free space is below a reserve plus two log segments. The reserve is a tenth of
// the disk, but at most this much.
inline constexpr std::uint64_t kDiskReserveBytesMax = kGiB;
// The maximum number of flushes that a replica lists, which is enough for a flush every minute of a day. The
// list is written to disk at most once a second.
inline constexpr std::size_t kKeptFlushesMax = 2048;

}  // namespace limits

// How valuable it is to be able to undo a flush. The files of the lowest rank are deleted first.
enum class FlushRank : std::uint8_t {
  kRoutine,
  // The newest flush of a database, or its newest flush with at least half as many keys as its largest.
  kLatest,
  // A flush that differs from the recent flushes, and so may be an accident. See is_unusual().
  kUnusual,
};

// Returns true if the flush differs from the flushes of the last limits::kUsualFlushTime. That is the case if
// none of them named the same databases, or if none removed at least half as many keys from one of the
// databases.
bool is_unusual(const FlushRecord& flush, std::span<const FlushRecord> earlier);
std::vector<FlushRank> rank_flushes(std::span<const FlushRecord> flushes);

// Describes the flushes that start from the same snapshot. They share their files, so they are given up
// together.
struct FlushFiles {
  std::uint64_t bytes = 0;
  // The highest rank among the flushes.
  FlushRank rank = FlushRank::kRoutine;
  // The number of keys of the largest flush with that rank.
  std::uint64_t keys = 0;
};

// Returns how many bytes must be freed to restore the disk's reserve. `is_full` is true if a write has failed
// for lack of space.
std::uint64_t missing_disk_bytes(const std::optional<DiskSpace>& disk, bool is_full);
// Returns the indexes of the elements of `files` that must be deleted. `files` must be in the order of the
// log.
std::vector<std::size_t> choose_files_to_delete(std::span<const FlushFiles> files,
                                                const std::optional<DiskSpace>& disk, bool is_full);

}  // namespace ringhold
