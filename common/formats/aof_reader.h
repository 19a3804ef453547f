// Reads the commands of an append-only file incrementally, from bytes that arrive in pieces of any size.
//
//   *2\r\n $3\r\n DEL\r\n $1\r\n k\r\n    A command: the number of words, then each word's length and bytes.
//   #TS:1700000000\r\n                    An annotation, which may appear between commands.
//
// The reader buffers only one command and the rest of the last piece, whatever lengths the file claims.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/byte_buffer.h"
#include "common/base/limits.h"
#include "common/base/result.h"

namespace ringhold::aof {

struct ReaderLimits {
  // The defaults match Redis's default limits for client requests.
  std::size_t word_bytes_max = limits::kBulkBytesMax;
  std::size_t command_bytes_max = limits::kGiB;
};

class Reader {
 public:
  // `offset` is the position in the file of the first byte that will be fed.
  explicit Reader(std::uint64_t offset = 0, ReaderLimits bounds = {}) : offset_(offset), limits_(bounds) {}

  void feed(std::string_view bytes);
  // Returns true if words() holds the next command, or false if more bytes are needed. An error begins with
  // "at byte N: ", and the reader cannot be used after it.
  Result<bool> next();
  // Returns the current command, which is never empty. It is valid until the next call of feed() or next().
  std::span<const std::string_view> words() const { return words_; }
  // Returns the file offset of the current command. After next() has returned false, this is the offset of
  // the unfinished command.
  std::uint64_t offset() const { return offset_; }
  // After next() has returned false, returns the size of the unfinished command or annotation.
  std::size_t unfinished_bytes() const { return buffer_.size(); }

 private:
  void drop_command();
  Result<bool> skip_annotations();
  // Reads the number in a line that begins with `mark`. Returns nullopt if the line is incomplete.
  Result<std::optional<std::uint64_t>> read_header(char mark, std::string_view what);
  Result<bool> read_word();
  Error error_at(std::size_t at, std::string_view cause) const;

  ByteBuffer buffer_;  // Begins with the current command.
  std::uint64_t offset_;
  ReaderLimits limits_;
  std::size_t parsed_bytes_ = 0;  // The number of bytes in buffer_ that have been parsed.
  std::uint64_t words_left_ = 0;  // The number of words that the current command still lacks.
  // The offset in buffer_ and the size of each word of the current command.
  std::vector<std::pair<std::size_t, std::size_t>> word_ranges_;
  std::vector<std::string_view> words_;
};

// Appends a command in the format of append-only files.
void append_command(ByteBuffer& out, std::span<const std::string_view> words);

}  // namespace ringhold::aof
