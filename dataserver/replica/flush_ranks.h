// Which flushes a replica gives up first, so that an application that flushes all the time neither fills the
// disk nor pushes out an accident. Pure.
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

// A flush is compared with those of this time before it.
inline constexpr std::chrono::milliseconds kUsualFlushTime = std::chrono::hours(1);
// The files of routine flushes take at most this, and a quarter of the room that would be free without them.
inline constexpr std::uint64_t kRoutineFlushBytesMax = 2 * kGiB;
// A disk is short with less room than a tenth of its size, or this if it is less, beside two log segments.
inline constexpr std::uint64_t kDiskReserveBytesMax = kGiB;
// A flush every minute of a day, and some more. The list is written at most once a second.
inline constexpr std::size_t kKeptFlushesMax = 2048;

}  // namespace limits

enum class FlushRank : std::uint8_t {
  kRoutine,
  kLatest,   // of a database: its newest flush, and the newest with at least half the keys of its largest
  kUnusual,  // see is_unusual
};

// Whether in the last limits::kUsualFlushTime no flush has named the same databases, or none has taken at
// least half as many keys from one of them.
bool is_unusual(const FlushRecord& flush, std::span<const FlushRecord> earlier);
std::vector<FlushRank> rank_flushes(std::span<const FlushRecord> flushes);

// The flushes that begin at one snapshot. They share their files, and so go together.
struct FlushFiles {
  std::uint64_t bytes = 0;
  FlushRank rank = FlushRank::kRoutine;  // the highest among them
  std::uint64_t keys = 0;                // of the largest with that rank
};

// The bytes that the disk should have free and has not. `is_full`: a write has failed for lack of room.
std::uint64_t missing_room(const std::optional<DiskSpace>& disk, bool is_full);
// Which of `files`, which are in the order of the log, have to go.
std::vector<std::size_t> choose_given_up(std::span<const FlushFiles> files,
                                         const std::optional<DiskSpace>& disk, bool is_full);

}  // namespace ringhold
