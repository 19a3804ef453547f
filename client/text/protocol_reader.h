// ProtocolReader: reads commands in RESP, as arrays or inline, for --pipe. It buffers only one command and
// the data of one read.
//
// It is stricter than a server, because after a wrong length or count a server would run a value as a
// command.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/base/byte_buffer.h"
#include "common/base/result.h"
#include "common/resp/request_parser.h"

namespace ringhold::client {

class ProtocolReader {
 public:
  explicit ProtocolReader(int input) : input_(input) {}

  // Reads once, and blocks if necessary. Returns false at the end of the input.
  Result<bool> fill();
  // Gets the next command. Returns false if no complete command is buffered. An error is final.
  Result<bool> next(std::vector<std::string>& args);

  std::uint64_t commands() const { return command_count_; }  // The number of commands returned so far.
  std::uint64_t bytes() const { return bytes_read_; }        // The number of bytes read so far.

 private:
  // Describes a framing error in the request that was just parsed, or returns an empty string.
  std::string_view describe_framing_error() const;
  Error refuse(std::string_view why) const;

  int input_;
  ByteBuffer pending_;
  RequestParser parser_;
  std::uint64_t command_count_ = 0;
  std::uint64_t bytes_read_ = 0;
  std::uint64_t offset_ = 0;  // The position of the next command in the input.
  bool at_end_ = false;
};

}  // namespace ringhold::client
