// BlockPacker: arranges the log's writes in whole blocks of 4 KiB, which go to the disk without another copy.
// A write seldom ends at the end of a block, so the next one repeats the sectors that the last block already
// has. A padded write fills its last block, so the next one can be in flight at the same time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "cluster/raft_io/record.h"
#include "cluster/raft_io/sector.h"
#include "common/base/large_bytes.h"
#include "common/reactor/disk.h"

namespace ringhold::raft_io {

// Returns a record without effect, which says that entry 0 is committed.
Records padding_record();

struct BlockWrite {
  std::uint64_t offset = 0;  // in the segment
  SharedBytes bytes;
};

// A write that begins within a block must be packed by the same packer as the write before it. The result of
// pack() is valid until the next call, so the write must have finished by then.
class BlockPacker {
 public:
  // Like pack_write. The rest of the last block is filled with zeros, but not beyond `segment_bytes`. If
  // `is_padded` is true, it is filled with sectors that hold padding_record() instead.
  BlockWrite pack(const std::vector<std::string_view>& records, WritePlace& place,
                  std::uint64_t segment_bytes, bool is_padded = false);

 private:
  void make_room(std::size_t kept, std::size_t bytes);

  std::shared_ptr<LargeBytes> memory_;
  std::uint64_t begin_ = 0;  // of what is in the memory: its place in the segment
  std::uint64_t end_ = 0;    // of the last write
};

}  // namespace ringhold::raft_io
