// LineReader: reads lines from a file descriptor. It buffers only one line and the data of one read.
//
// The input may come from any editor or shell. UTF-16 with a byte-order mark is converted to UTF-8, marks are
// removed, and a lone '\r' ends a line. Inside quotes, a '\r' is data. All other bytes are kept unchanged,
// also zero bytes.
#pragma once

#include <cstdint>
#include <string_view>

#include "common/base/byte_buffer.h"
#include "common/base/result.h"
#include "common/base/text_file.h"

namespace ringhold::client {

// Returns true if reading the descriptor would block.
bool would_wait(int input);

class LineReader {
 public:
  explicit LineReader(int input) : input_(input) {}

  // Reads once, and blocks if necessary. Returns false at the end of the input, where an unterminated last
  // line counts as a line. It invalidates the views that next() has returned.
  Result<bool> fill();
  // Returns true if fill() would block.
  bool would_wait() const { return client::would_wait(input_); }
  // Gets the next line. Returns false if no complete line is buffered.
  bool next(std::string_view& line);
  // Returns true if the last line ended at a '\r' although other lines end with '\n'. That line may be only
  // the first half of a value.
  bool has_ambiguous_end() const { return has_ambiguous_end_; }

  std::uint64_t lines() const { return line_count_; }  // The number of lines returned so far.
  std::uint64_t bytes() const { return bytes_read_; }  // The number of bytes read so far.

 private:
  Result<void> commit_read(std::size_t bytes);
  bool find_segment();

  int input_;
  TextDecoder decoder_;
  ByteBuffer pending_;
  std::size_t returned_bytes_ = 0;  // The number of bytes of pending_ that have been returned as lines.
  // The size of the text after returned_bytes_, up to the next '\n' or the end of the input. It is one line,
  // or several lines that end with '\r'.
  std::size_t segment_bytes_ = 0;
  // The number of bytes of the unfinished line that have already been searched for '\n'.
  std::size_t searched_bytes_ = 0;
  std::uint64_t line_count_ = 0;
  std::uint64_t bytes_read_ = 0;
  bool has_newlines_ = false;
  bool has_ambiguous_end_ = false;
  bool at_end_ = false;
};

}  // namespace ringhold::client
