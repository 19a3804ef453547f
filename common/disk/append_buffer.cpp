#include "common/disk/append_buffer.h"

#include <algorithm>
#include <cstring>

#include "common/base/limits.h"
#include "common/disk/file_update.h"
#include "common/reactor/disk.h"

namespace ringhold {

std::size_t AppendBuffer::take(std::string_view bytes) {
  if (memory_.empty() && !bytes.empty()) memory_ = LargeBytes(limits::kFileWriteSliceBytes);
  const std::size_t taken = std::min(bytes.size(), memory_.size() - used_);
  if (taken > 0) std::memcpy(memory_.data() + used_, bytes.data(), taken);
  used_ += taken;
  return taken;
}

Result<void> AppendBuffer::write(const std::string& path, int descriptor) {
  if (used_ == written_) return {};
  const std::size_t whole = used_ / kBlockBytes * kBlockBytes;
  const std::string_view all = memory_.view().substr(0, used_);
  auto outcome = write_at(path, descriptor, offset_, all.substr(0, whole));
  if (outcome.ok()) outcome = write_at(path, descriptor, offset_ + whole, all.substr(whole));
  if (!outcome.ok()) {
    used_ = written_;
    return outcome;
  }
  std::memmove(memory_.data(), memory_.data() + whole, used_ - whole);
  offset_ += whole;
  used_ = written_ = used_ - whole;
  return {};
}

Result<void> AppendBuffer::write_blocks(const std::string& path, int descriptor) {
  if (used_ < kBlockBytes) return {};
  const std::string rest(memory_.view().substr(used_ - used_ % kBlockBytes, used_ % kBlockBytes));
  used_ -= rest.size();
  Result<void> outcome = write(path, descriptor);
  if (outcome.ok()) take(rest);
  return outcome;
}

}  // namespace ringhold
