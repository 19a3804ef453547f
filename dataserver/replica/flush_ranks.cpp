#include "dataserver/replica/flush_ranks.h"

#include <algorithm>
#include <array>
#include <bit>
#include <numeric>
#include <tuple>

namespace ringhold {

bool is_unusual(const FlushRecord& flush, std::span<const FlushRecord> earlier) {
  bool has_similar = false;
  DatabaseSet larger;  // The databases in which this flush is much larger than all flushes examined so far.
  for (const auto& [database, keys] : flush.keys) larger.add(database);
  for (auto one = earlier.rbegin(); one != earlier.rend() && (!has_similar || larger.any()); ++one) {
    if (flush.time - one->time > limits::kUsualFlushTime.count()) break;
    if (one->cause != flush.cause || one->is_forgotten) continue;
    has_similar = has_similar || one->databases == flush.databases;
    for (const auto& [database, keys] : one->keys) {
      const auto own = flush.keys.find(database);
      if (own != flush.keys.end() && own->second <= 2 * keys) larger.remove(database);
    }
  }
  return !has_similar || larger.any();
}

std::vector<FlushRank> rank_flushes(std::span<const FlushRecord> flushes) {
  std::array<std::uint64_t, kWholeDatabases + 1> most{};
  for (const FlushRecord& flush : flushes) {
    if (flush.is_forgotten) continue;
    for (const auto& [database, keys] : flush.keys)
      most[database.number] = std::max(most[database.number], keys);
  }
  std::vector<FlushRank> ranks(flushes.size(), FlushRank::kRoutine);
  DatabaseSet has_newer;
  DatabaseSet has_newer_large;
  for (std::size_t at = flushes.size(); at-- > 0;) {
    if (flushes[at].is_forgotten) continue;
    for (const auto& [database, keys] : flushes[at].keys) {
      const bool is_large = 2 * keys >= most[database.number];
      if (!has_newer.has(database) || (is_large && !has_newer_large.has(database)))
        ranks[at] = FlushRank::kLatest;
      has_newer.add(database);
      if (is_large) has_newer_large.add(database);
    }
    if (flushes[at].is_unusual) ranks[at] = FlushRank::kUnusual;
  }
  return ranks;
}

std::uint64_t missing_disk_bytes(const std::optional<DiskSpace>& disk, bool is_full) {
  const std::uint64_t least = is_full ? 1 : 0;
  if (!disk) return least;
  const std::uint64_t reserve =
      std::min(disk->size_bytes / 10, limits::kDiskReserveBytesMax) + 2 * limits::kLogSegmentBytes;
  return std::max(least, reserve - std::min(reserve, disk->free_bytes));
}

std::vector<std::size_t> choose_files_to_delete(std::span<const FlushFiles> files,
                                                const std::optional<DiskSpace>& disk, bool is_full) {
  std::vector<std::size_t> order(files.size());
  std::iota(order.begin(), order.end(), 0);
  // Among flushes of the same rank and a similar number of keys, the oldest is given up first.
  const auto worth = [files](std::size_t at) {
    return std::tuple(files[at].rank, std::bit_width(files[at].keys), at);
  };
  std::sort(order.begin(), order.end(), [&](std::size_t a, std::size_t b) { return worth(a) < worth(b); });
  std::uint64_t routine = 0;
  for (const FlushFiles& one : files) routine += one.rank == FlushRank::kRoutine ? one.bytes : 0;
  std::uint64_t routine_max = limits::kRoutineFlushBytesMax;
  if (disk) routine_max = std::min(routine_max, (disk->free_bytes + routine) / 4);
  std::uint64_t missing = missing_disk_bytes(disk, is_full);
  std::size_t count = 0;
  for (; count < order.size() && (missing > 0 || routine > routine_max); ++count) {
    const std::uint64_t bytes = files[order[count]].bytes;
    missing -= std::min(missing, bytes);
    routine -= std::min(routine, bytes);
  }
  order.resize(count);
  return order;
}

}  // namespace ringhold
