// InputFile: reads a file from its beginning, and unpacks it if it is gzipped. It blocks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <string>

#include "common/base/limits.h"
#include "common/base/result.h"
#include "common/reactor/disk.h"

namespace ringhold::transfer {

// Large enough that a system call costs nothing, small enough for the processor's cache.
inline constexpr std::size_t kInputPieceBytes = 256 * limits::kKiB;

class InputFile {
 public:
  // What is beyond `bytes_max` is left out: a server may be appending to the file.
  static Result<std::unique_ptr<InputFile>> open(
      Disk& disk, const std::string& path,
      std::uint64_t bytes_max = std::numeric_limits<std::uint64_t>::max());
  InputFile(std::string path, std::unique_ptr<ReadableFile> file, std::uint64_t bytes_max);
  ~InputFile();

  // The next kInputPieceBytes, or fewer at the end; none after it. Errors name the file.
  Result<std::string> read();

  // Precondition: read() has been called.
  bool is_gzipped() const { return gzip_ != nullptr; }
  // These three are about the bytes as they are on the disk.
  std::uint64_t size() const { return size_; }
  std::uint64_t bytes_read() const { return bytes_read_; }
  // checksum() of each piece of kInputPieceBytes so far, seeded with the one before.
  std::uint64_t checksum_so_far() const { return checksum_; }

 private:
  struct Gzip;
  Result<std::string> read_stored();
  Result<std::string> unpack();
  Result<bool> refill();

  std::string path_;
  std::unique_ptr<ReadableFile> file_;
  std::uint64_t size_;
  std::uint64_t bytes_read_ = 0;
  std::uint64_t checksum_ = 0;
  std::unique_ptr<Gzip> gzip_;
};

}  // namespace ringhold::transfer
