#include "dataserver/backup/read_back.h"

#include <algorithm>
#include <utility>

#include "common/base/limits.h"

namespace ringhold {

// Presents the given bytes as a file. Reads stop at the end of the current chunk, so the reader cannot read
// ahead, and unread() always starts at a chunk boundary.
class ReadBack::BufferAsFile final : public ReadableFile {
 public:
  explicit BufferAsFile(ReadBack& owner) : owner_(owner) {}
  std::uint64_t size() const override { return owner_.file_bytes_; }
  Result<std::string> read(std::size_t bytes_max) override {
    const std::string_view bytes = owner_.unread().substr(0, std::min(bytes_max, owner_.readable_bytes_));
    owner_.consumed_bytes_ += bytes.size();
    owner_.readable_bytes_ -= bytes.size();
    return std::string(bytes);
  }

 private:
  ReadBack& owner_;
};

ReadBack::ReadBack(std::uint64_t file_bytes, std::uint64_t seed, CheckHeader check_header)
    : file_bytes_(file_bytes), check_header_(std::move(check_header)), restorer_(seed) {}

std::uint64_t ReadBack::next_step_bytes() const {
  return backup_reading_ ? ChunkReader::bytes_of_chunk(unread()) : kBackupFileHeaderBytes;
}

void ReadBack::give(std::string_view bytes) {
  buffer_.erase(0, std::exchange(consumed_bytes_, 0));
  buffer_ += bytes;
  offset_ += bytes.size();
  has_reached_eof_ = bytes.empty();
}

Result<void> ReadBack::step() {
  if (restorer_.free_dropped(limits::free_slice_entries)) return {};
  readable_bytes_ = next_step_bytes();
  if (!backup_reading_) {
    Result<ChunkReader> reader = ChunkReader::open(std::make_unique<BufferAsFile>(*this));
    if (!reader) return reader.error();
    backup_reading_.emplace(std::move(*reader), [this](const BackupRecord& record, bool first, bool last) {
      return restorer_.take(record, first, last);
    });
    return {};
  }
  if (Result<void> good = backup_reading_->next(); !good) return good;
  is_finished_ = backup_reading_->is_finished();
  if (backup_reading_->chunks().chunks() > 1) return {};
  // The first chunk is the header, which may be large for a replica, so release its memory.
  buffer_.erase(0, std::exchange(consumed_bytes_, 0));
  buffer_.shrink_to_fit();
  const BackupHeader header = std::move(backup_reading_->summary().header);
  return check_header_ ? check_header_(header) : Result<void>();
}

}  // namespace ringhold
