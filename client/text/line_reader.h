// Lines of a file descriptor, in bounded memory: one line, and what one read brings.
//
// They may come from any editor or shell: UTF-16 becomes UTF-8, byte-order marks go, and a '\r' that stands
// for a line's end is one. Within quotes it is data, as all other bytes are: what is not UTF-8 stays as it
// is.
#pragma once

#include <cstdint>
#include <string_view>

#include "common/base/byte_buffer.h"
#include "common/base/result.h"
#include "common/base/text_file.h"

namespace ringhold::client {

// Whether reading the descriptor would have to wait.
bool would_wait(int input);

class LineReader {
 public:
  explicit LineReader(int input) : input_(input) {}

  // Reads once more, waiting for it. False at the end of the input; an unfinished last line then counts as
  // one. Views that next() gave are no longer valid.
  Result<bool> fill();
  // Whether fill() would have to wait.
  bool would_wait() const { return client::would_wait(input_); }
  // False if no whole line is left.
  bool next(std::string_view& line);
  // Whether that line ended at a '\r' although others end with '\n', so that it may be the half of a value.
  bool has_doubtful_end() const { return has_doubtful_end_; }

  std::uint64_t lines() const { return lines_; }  // that were given out
  std::uint64_t bytes() const { return bytes_; }  // that were read

 private:
  Result<void> take(std::size_t bytes);
  bool find_stretch();

  int input_;
  TextDecoder decoder_;
  ByteBuffer pending_;
  std::size_t taken_ = 0;  // bytes of pending_ that were given out as lines
  std::size_t stretch_ =
      0;  // bytes behind them, up to a '\n' or the end: a line, or several that end with '\r'
  std::size_t searched_ = 0;  // of the unfinished line, to look at no byte twice
  std::uint64_t lines_ = 0;
  std::uint64_t bytes_ = 0;
  bool has_newlines_ = false;
  bool has_doubtful_end_ = false;
  bool at_end_ = false;
};

}  // namespace ringhold::client
