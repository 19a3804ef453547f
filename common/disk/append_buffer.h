// AppendBuffer: collects bytes that are appended to a file, and writes them in whole blocks, bypassing the
// page cache. There, a backup would displace other files' pages, cost another copy, and delay everything when
// it is synced.
//
// An incomplete last block stays in the buffer, and is written again by the next write.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/large_bytes.h"
#include "common/base/limits.h"
#include "common/base/result.h"

namespace ringhold {

class AppendBuffer {
 public:
  // Copies as much from the front of `bytes` as there is room for, and returns how much.
  std::size_t take(std::string_view bytes);
  std::size_t room() const { return memory_.empty() ? limits::kFileWriteSliceBytes : memory_.size() - used_; }
  bool full() const { return room() == 0; }
  // Writes the collected bytes to the file, without syncing. Blocks. After an error, the unwritten bytes are
  // dropped.
  Result<void> write(const std::string& path, int descriptor);
  // The same without an incomplete last block.
  Result<void> write_blocks(const std::string& path, int descriptor);

 private:
  LargeBytes memory_;
  std::uint64_t offset_ = 0;  // where the buffer's content belongs in the file; a multiple of the block size
  std::size_t written_ = 0;   // bytes of the buffer that are in the file
  std::size_t used_ = 0;
};

}  // namespace ringhold
