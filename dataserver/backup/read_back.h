// ReadBack: checks a backup file as a start would, in small steps and without keeping its keys.
//
// It does no input itself: its owner reads the file and gives it the bytes, as long as wants_bytes().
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
  // What a start does with the header, without its effects; may be empty.
  using CheckHeader = std::function<Result<void>(const BackupHeader&)>;
  // `seed`: see SeenKeys.
  ReadBack(std::uint64_t file_bytes, std::uint64_t seed, CheckHeader check_header);
  ReadBack(const ReadBack&) = delete;
  ReadBack& operator=(const ReadBack&) = delete;

  // Whether the next step needs more of the file, from offset() on.
  bool wants_bytes() const { return !has_ended_ && offset_ < file_bytes_ && unread().size() < next_bytes(); }
  std::uint64_t offset() const { return offset_; }
  // Empty: the file ends here.
  void give(std::string_view bytes);

  // Checks one chunk, or frees a slice of memory. Preconditions: !wants_bytes(), !is_finished().
  Result<void> step();
  bool is_finished() const { return is_finished_; }

 private:
  class GivenBytes;
  std::string_view unread() const { return std::string_view(given_).substr(read_); }
  // Of the file's header, or of the next chunk.
  std::uint64_t next_bytes() const;

  std::uint64_t file_bytes_;
  CheckHeader check_header_;
  std::uint64_t offset_ = 0;
  bool has_ended_ = false;
  std::string given_;
  std::size_t read_ = 0;      // of given_
  std::size_t readable_ = 0;  // bytes that the present step may still read
  Restorer restorer_;
  std::optional<BackupReading> reading_;
  bool is_finished_ = false;
};

}  // namespace ringhold
