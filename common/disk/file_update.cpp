#include "common/disk/file_update.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <thread>
#include <utility>

#include "common/base/large_bytes.h"
#include "common/base/limits.h"
#include "common/disk/files.h"
#include "common/reactor/disk.h"

namespace ringhold {

namespace {

constexpr std::size_t kZerosBytes = limits::kMiB;
// Zeros::kWrittenSlowly: at most 64 MB a second.
constexpr std::size_t kSlowZerosBytes = 256 * limits::kKiB;
constexpr std::chrono::milliseconds kSlowZerosPause{4};

bool is_whole_blocks(std::uint64_t offset, std::string_view bytes) {
  return (offset | bytes.size() | reinterpret_cast<std::uintptr_t>(bytes.data())) % kBlockBytes == 0;
}

struct FilePart {
  std::uint64_t begin = 0;
  std::uint64_t end = 0;
};

template <typename IsSlow>
Result<void> fill_with_zeros(const std::string& path, int descriptor, const FilePart& part,
                             IsSlow&& is_slow) {
  static const LargeBytes zeros(kZerosBytes);
  for (std::uint64_t at = part.begin; at < part.end;) {
    const bool pauses = is_slow();
    if (pauses && at > part.begin) std::this_thread::sleep_for(kSlowZerosPause);
    const auto length = std::min<std::uint64_t>(part.end - at, pauses ? kSlowZerosBytes : kZerosBytes);
    const auto piece = zeros.view().substr(0, static_cast<std::size_t>(length));
    if (auto written = write_at(path, descriptor, at, piece); !written.ok()) return written;
    at += length;
  }
  return {};
}

Result<void> synced(const std::string& path, int code) {
  if (code == 0) return {};
  return file_error(path, "synced to the disk", errno);
}

Result<std::uint64_t> size_of(const std::string& path, int descriptor) {
  struct stat info {};
  if (::fstat(descriptor, &info) != 0) return file_error(path, "looked at", errno);
  return static_cast<std::uint64_t>(info.st_size);
}

// What was added, and could not be finished, gives its room back. Where even that fails, nothing is lost.
void give_back(int descriptor, std::uint64_t size) {
  (void)!::ftruncate(descriptor, static_cast<off_t>(size));
}

}  // namespace

bool set_past_cache(int descriptor, bool past) {
  const int flags = ::fcntl(descriptor, F_GETFL);
  if (flags < 0) return false;
  if (((flags & O_DIRECT) != 0) == past) return true;
  return ::fcntl(descriptor, F_SETFL, past ? flags | O_DIRECT : flags & ~O_DIRECT) == 0;
}

// What goes past the page cache is not copied into it, which costs a log more than all else that it does.
Result<void> write_at(const std::string& path, int descriptor, std::uint64_t offset, std::string_view bytes) {
  if (bytes.empty()) return {};
  const bool can_pass = is_whole_blocks(offset, bytes);
  bool past_cache = set_past_cache(descriptor, can_pass) && can_pass;
  while (!bytes.empty()) {
    const ssize_t taken = ::pwrite(descriptor, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    // A disk with larger blocks, or the rest of a write that was taken in part.
    if (taken < 0 && errno == EINVAL && std::exchange(past_cache, false)) {
      set_past_cache(descriptor, false);
      continue;
    }
    if (taken < 0 && errno != EINTR) return file_error(path, "written", errno);
    if (taken == 0) return file_error(path, "written", EIO);  // no kernel does that; else it would never end
    if (taken < 0) continue;
    bytes.remove_prefix(static_cast<std::size_t>(taken));
    offset += static_cast<std::uint64_t>(taken);
  }
  return {};
}

Result<void> write_and_sync(const std::string& path, int descriptor, std::uint64_t offset,
                            std::string_view bytes) {
  if (const auto written = write_at(path, descriptor, offset, bytes); !written.ok()) return written.error();
  // The size is synced with the data; times are not.
  return synced(path, ::fdatasync(descriptor));
}

Result<void> allocate_and_sync(const std::string& path, int descriptor, std::uint64_t size, Zeros zeros,
                               const std::atomic<bool>& is_hurried) {
  const auto before = size_of(path, descriptor);
  if (!before.ok()) return before.error();
  if (size == 0) return {};
  int code = 0;
  // Not posix_fallocate(): where there is no such thing, glibc writes a byte into each block, one by one.
  while (::fallocate(descriptor, 0, 0, static_cast<off_t>(size)) != 0) {
    code = errno;
    if (code != EINTR) break;
    code = 0;
  }
  if (code != 0 && code != EOPNOTSUPP) {
    give_back(descriptor, *before);
    return file_error(path, "allocated", code);
  }
  if (zeros != Zeros::kImplied || code == EOPNOTSUPP) {
    const auto is_slow = [&] { return zeros == Zeros::kWrittenSlowly && !is_hurried; };
    if (auto filled = fill_with_zeros(path, descriptor, {*before, size}, is_slow); !filled.ok()) {
      give_back(descriptor, *before);
      return filled;
    }
  }
  // Not fdatasync(): it is all about the file's blocks and size.
  return synced(path, ::fsync(descriptor));
}

Result<void> truncate_and_sync(const std::string& path, int descriptor, std::uint64_t size) {
  const auto before = size_of(path, descriptor);
  if (!before.ok()) return before.error();
  if (size < *before && ::ftruncate(descriptor, static_cast<off_t>(size)) != 0) {
    return file_error(path, "truncated", errno);
  }
  return synced(path, ::fsync(descriptor));
}

}  // namespace ringhold
