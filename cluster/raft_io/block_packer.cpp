#include "cluster/raft_io/block_packer.h"

#include <algorithm>
#include <cstring>

#include "common/base/check.h"
#include "common/base/limits.h"

namespace ringhold::raft_io {

namespace {

// Of a write of the usual size, its sectors' heads included. What is not used costs nothing.
constexpr std::size_t kUsualBytes = limits::kLogWriteBytesMax / 4 * 5;

constexpr std::uint64_t block_of(std::uint64_t offset) {
  return offset / kBlockBytes * kBlockBytes;
}

}  // namespace

BlockWrite BlockPacker::pack(const std::vector<std::string_view>& records, WritePlace& place,
                             std::uint64_t segment_bytes) {
  const std::uint64_t at = std::uint64_t{place.sector} * kSectorBytes;
  INVARIANT(at == end_);
  std::size_t bytes = 0;
  for (const std::string_view piece : records) bytes += piece.size();
  const std::uint64_t end = at + sectors_for(bytes) * kSectorBytes;
  const std::uint64_t blocks_end = std::max(end, std::min(block_of(end + kBlockBytes - 1), segment_bytes));

  const std::uint64_t first = block_of(at);
  const auto kept = static_cast<std::size_t>(at - first);
  const auto whole = static_cast<std::size_t>(blocks_end - first);
  make_room(kept, whole);
  begin_ = first;
  end_ = end;
  char* const memory = memory_->data();
  pack_write(records, place, memory + kept);
  std::memset(memory + (end - first), 0, static_cast<std::size_t>(blocks_end - end));
  return {first, SharedBytes(memory_, {memory, whole})};
}

// The first `kept` bytes are the last ones of the write before. Memory for more than usual is not kept.
void BlockPacker::make_room(std::size_t kept, std::size_t bytes) {
  const std::size_t wanted = std::max(bytes, kUsualBytes);
  const auto before = memory_;
  if (memory_ == nullptr || memory_->size() != wanted) memory_ = std::make_shared<LargeBytes>(wanted);
  if (kept > 0) std::memmove(memory_->data(), before->data() + (end_ - kept - begin_), kept);
}

}  // namespace ringhold::raft_io
