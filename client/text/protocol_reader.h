// ProtocolReader: the commands of a file in Redis's protocol, arrays or inline, for --pipe. It holds one
// command, and what one read brings.
//
// It is stricter than a server: after a wrong length or count, a server would run a value as a command.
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

  // Reads once more, waiting for it. False at the end of the input.
  Result<bool> fill();
  // False if no whole command is left. An error is final.
  Result<bool> next(std::vector<std::string>& args);

  std::uint64_t commands() const { return commands_; }  // that were given out
  std::uint64_t bytes() const { return bytes_; }        // that were read

 private:
  // Says what is wrong with the framing of the request that was just parsed; empty if nothing is.
  std::string_view describe_damage() const;
  Error refuse(std::string_view why) const;

  int input_;
  ByteBuffer pending_;
  RequestParser parser_;
  std::uint64_t commands_ = 0;
  std::uint64_t bytes_ = 0;
  std::uint64_t offset_ = 0;  // of the next command
  bool at_end_ = false;
};

}  // namespace ringhold::client
