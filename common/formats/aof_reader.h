// Reads the commands of an append-only file, from bytes that arrive in any pieces.
//
//   *2\r\n $3\r\n DEL\r\n $1\r\n k\r\n      a command: the number of its words, and each word behind its
//   length #TS:1700000000\r\n                      an annotation, between commands
//
// It holds one command and the rest of the last piece, whatever lengths the file claims.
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
  // Redis's default bounds for what a client sends.
  std::size_t word_bytes_max = limits::kBulkBytesMax;
  std::size_t command_bytes_max = limits::kGiB;
};

class Reader {
 public:
  // `offset`: where in the file the first byte is.
  explicit Reader(std::uint64_t offset = 0, ReaderLimits bounds = {}) : offset_(offset), limits_(bounds) {}

  void feed(std::string_view bytes);
  // True: words() is the next command. False: it needs more bytes. Errors begin with "at byte N: ", and end
  // the reading.
  Result<bool> next();
  // Not empty. Valid until the next call of feed() or next().
  std::span<const std::string_view> words() const { return words_; }
  // Where that command begins; after next() has said false, where the unfinished one begins.
  std::uint64_t offset() const { return offset_; }
  // After next() has said false: the bytes of an unfinished command or annotation.
  std::size_t unfinished_bytes() const { return buffer_.size(); }

 private:
  void drop_command();
  Result<bool> skip_annotations();
  // The number in a line that begins with `mark`; nullopt if the line is not complete.
  Result<std::optional<std::uint64_t>> read_header(char mark, std::string_view what);
  Result<bool> read_word();
  Error error_at(std::size_t at, std::string_view cause) const;

  ByteBuffer buffer_;  // begins with the present command
  std::uint64_t offset_;
  ReaderLimits limits_;
  std::size_t at_ = 0;                                       // what is before it has been parsed
  std::uint64_t words_left_ = 0;                             // of the present command
  std::vector<std::pair<std::size_t, std::size_t>> places_;  // of its words: begin and size
  std::vector<std::string_view> words_;
};

// Appends a command in that format.
void append_command(ByteBuffer& out, std::span<const std::string_view> words);

}  // namespace ringhold::aof
