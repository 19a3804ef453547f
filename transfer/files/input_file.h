// InputFile: reads a file sequentially, and decompresses it if it is gzipped. Its reads block the thread.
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

// The size of one read. It is large enough to amortise the system call, and small enough for the CPU cache.
inline constexpr std::size_t kInputPieceBytes = 256 * limits::kKiB;

class InputFile {
 public:
  // Opens the file. Bytes beyond `bytes_max` are ignored, because a server may be appending to the file.
  static Result<std::unique_ptr<InputFile>> open(
      Disk& disk, const std::string& path,
      std::uint64_t bytes_max = std::numeric_limits<std::uint64_t>::max());
  InputFile(std::string path, std::unique_ptr<ReadableFile> file, std::uint64_t bytes_max);
  ~InputFile();

  // Returns the next kInputPieceBytes, or fewer at the end of the file, and then an empty string. Errors name
  // the file.
  Result<std::string> read();

  // Precondition: read() has been called.
  bool is_gzipped() const { return gzip_ != nullptr; }
  // size(), bytes_read() and checksum_so_far() refer to the bytes on disk, before decompression.
  std::uint64_t size() const { return size_; }
  std::uint64_t bytes_read() const { return bytes_read_; }
  // Returns the chained checksum() of the pieces read so far. Each piece has kInputPieceBytes, and is seeded
  // with the previous result.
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
