// ReadBack checks that a backup file can be restored. It works in small steps, and does not keep the keys.
//
// The class does no I/O. While wants_bytes() is true, its owner reads the file and passes the bytes to
// give().
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/result.h"
#include "dataserver/backup/backup_reading.h"
#include "dataserver/backup/restorer.h"

namespace ringhold {

class ReadBack {
 public:
  // Validates the header as a restore would, but without any effect. The function may be empty.
  using CheckHeader = std::function<Result<void>(const BackupHeader&)>;
  // `seed` is the hash seed for the detection of duplicate keys (SeenKeys).
  ReadBack(std::uint64_t file_bytes, std::uint64_t seed, CheckHeader check_header);
  ReadBack(const ReadBack&) = delete;
  ReadBack& operator=(const ReadBack&) = delete;

  // Returns true if the next step needs more of the file, starting at offset().
  bool wants_bytes() const {
    return !has_reached_eof_ && offset_ < file_bytes_ && unread().size() < next_step_bytes();
  }
  std::uint64_t offset() const { return offset_; }
  // Supplies the next bytes of the file. An empty view means that the file ends here.
  void give(std::string_view bytes);

  // Checks one chunk, or frees a slice of memory. Preconditions: !wants_bytes(), !is_finished().
  Result<void> step();
  bool is_finished() const { return is_finished_; }

 private:
  class BufferAsFile;
  // Returns the bytes that give() has supplied and that no step has consumed yet.
  std::string_view unread() const { return std::string_view(buffer_).substr(consumed_bytes_); }
  // Returns the number of bytes that the next step needs, which is the size of the file's header or of the
  // next chunk.
  std::uint64_t next_step_bytes() const;

  std::uint64_t file_bytes_;
  CheckHeader check_header_;
  // The number of bytes of the file that give() has supplied so far.
  std::uint64_t offset_ = 0;
  bool has_reached_eof_ = false;
  std::string buffer_;
  std::size_t consumed_bytes_ = 0;  // The number of bytes of `buffer_` that have been read.
  std::size_t readable_bytes_ = 0;  // The number of bytes that the current step may still read.
  Restorer restorer_;
  std::optional<BackupReading> backup_reading_;
  bool is_finished_ = false;
};

}  // namespace ringhold
