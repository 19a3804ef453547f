// The mark of a backup file: four bytes of the file header that a cache overwrites at each flush. The mark
// tells the file from the copies that were made before the flush, so that a start applies the flush only to
// the file that was in place. README.md has the rules.
#pragma once

#include <cstddef>
#include <cstdint>

namespace ringhold {

// A new file has the mark 0.
using BackupMark = std::uint32_t;
inline constexpr std::size_t kBackupMarkOffset = 12;

// No checksum covers the mark, so its last byte is the sum of the other three. That reveals any damaged byte.
constexpr BackupMark backup_mark_with_sum(std::uint32_t number) {
  const std::uint32_t sum = number + (number >> 8U) + (number >> 16U);
  return (number & 0xff'ffffU) | sum << 24U;
}
constexpr bool is_backup_mark(std::uint32_t number) {
  return number == backup_mark_with_sum(number);
}
// Returns a mark other than 0.
constexpr BackupMark make_backup_mark(std::uint64_t random) {
  return backup_mark_with_sum(static_cast<std::uint32_t>(random % 0xff'ffffU) + 1);
}

}  // namespace ringhold
