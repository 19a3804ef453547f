// Operations on an open file that consist of several blocking system calls. They run on a thread of the pool
// (common/disk/fs_request.h), and use only the descriptor. Errors are for people, and name `path`.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/result.h"
#include "common/reactor/disk.h"

namespace ringhold {

// Switches direct writes (O_DIRECT) on or off. With them, offset, size and memory must be multiples of
// kBlockBytes, or a write fails with EINVAL. False if the file system does not support them.
bool set_past_cache(int descriptor, bool past);

// Writes all of `bytes`; whole blocks bypass the page cache if the file system supports that.
Result<void> write_at(const std::string& path, int descriptor, std::uint64_t offset, std::string_view bytes);
// The operations of WritableFile.
Result<void> write_and_sync(const std::string& path, int descriptor, std::uint64_t offset,
                            std::string_view bytes);
// `is_hurried` ends the pauses of Zeros::kWrittenSlowly.
Result<void> allocate_and_sync(const std::string& path, int descriptor, std::uint64_t size, Zeros zeros,
                               const std::atomic<bool>& is_hurried);
Result<void> truncate_and_sync(const std::string& path, int descriptor, std::uint64_t size);

}  // namespace ringhold
