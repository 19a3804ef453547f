// The server side of the WebSocket protocol (RFC 6455), used to carry a byte stream. Message boundaries are
// ignored, so messages are never reassembled. Extensions are not supported. This code does no I/O.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/byte_buffer.h"

namespace ringhold {

// Returns the value of Sec-WebSocket-Accept for a Sec-WebSocket-Key, or nullopt if the key is not 16 bytes in
// base64.
std::optional<std::string> websocket_accept(std::string_view key);

enum class WebSocketOpcode : std::uint8_t {
  kContinuation = 0,
  kText = 1,
  kBinary = 2,
  kClose = 8,
  kPing = 9,
  kPong = 10,
};

// The payloads of Close frames with the status codes 1000 and 1002.
inline constexpr std::string_view kWebSocketNormalEnd = "\x03\xe8";
inline constexpr std::string_view kWebSocketProtocolError = "\x03\xea";

// Appends a whole frame, without a mask.
void append_websocket_frame(ByteBuffer& out, WebSocketOpcode opcode, std::string_view payload);

// Reads a client's frames.
class WebSocketReader {
 public:
  enum class Status : std::uint8_t {
    kNeedMore,  // The input is incomplete, and nothing was consumed.
    kContinue,
    kClose,  // The client has closed the connection.
    kError,  // The client has violated the protocol.
  };

  // Consumes one frame from `in`, or as much of its payload as has arrived. Appends the payload to `data`.
  // For a ping, appends the pong to `out`.
  Status step(ByteBuffer& in, ByteBuffer& data, ByteBuffer& out);

 private:
  Status read_head(ByteBuffer& in, ByteBuffer& out);
  void unmask(ByteBuffer& in, std::size_t bytes, ByteBuffer& to);

  std::uint64_t payload_left_ = 0;
  std::array<char, 4> mask_{};
  std::size_t mask_index_ = 0;
  bool is_in_message_ = false;  // True if the next data frame must be a continuation frame.
};

}  // namespace ringhold
