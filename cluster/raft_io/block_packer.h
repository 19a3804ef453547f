// BlockPacker: arranges the log's writes in whole blocks of 4 KiB, which go to the disk without another copy.
// A write seldom ends at the end of a block, so the next one repeats the sectors that the last block already
// has.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "cluster/raft_io/sector.h"
#include "common/base/large_bytes.h"
#include "common/reactor/disk.h"

namespace ringhold::raft_io {

struct BlockWrite {
  std::uint64_t offset = 0;  // in the segment
  SharedBytes bytes;
};

// Serves one segment at a time, from its first sector on. The result of pack() is valid until the next call,
// so the write must have finished by then.
class BlockPacker {
 public:
  // The next write is the first one of another segment.
  void begin_segment() { end_ = 0; }
  // Like pack_write. The rest of the last block is filled with zeros, but not beyond `segment_bytes`.
  BlockWrite pack(const std::vector<std::string_view>& records, WritePlace& place,
                  std::uint64_t segment_bytes);

 private:
  void make_room(std::size_t kept, std::size_t bytes);

  std::shared_ptr<LargeBytes> memory_;
  std::uint64_t begin_ = 0;  // of what is in the memory: its place in the segment
  std::uint64_t end_ = 0;    // of the last write
};

}  // namespace ringhold::raft_io
