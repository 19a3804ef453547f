#include "common/http/websocket.h"

#include <algorithm>

#include "common/base/json_text.h"
#include "common/base/sha1.h"
#include "common/base/text.h"

namespace ringhold {

namespace {

constexpr unsigned kFinalFrameBit = 0x80;
constexpr unsigned kReservedFrameBits = 0x70;
constexpr unsigned kOpcodeBits = 0x0f;
constexpr unsigned kMaskedBit = 0x80;
// The longest payload whose length fits into a frame's second byte. It is also the limit for control frames.
constexpr unsigned kShortPayloadMax = 125;
// These values of the second byte mean that the length follows in two or eight bytes.
constexpr unsigned kLengthInTwoBytes = 126;
constexpr unsigned kLengthInEightBytes = 127;

std::size_t extended_length_bytes(unsigned mark) {
  return mark == kLengthInEightBytes ? 8 : mark == kLengthInTwoBytes ? 2 : 0;
}

}  // namespace

std::optional<std::string> websocket_accept(std::string_view key) {
  const auto nonce = base64_decoded(key);
  if (!nonce || nonce->size() != 16) return std::nullopt;
  const std::string hex = sha1_hex(std::string(key) + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11");
  std::string digest;
  for (std::size_t at = 0; at < hex.size(); at += 2) {
    digest += static_cast<char>(*parse_hex_byte(hex.substr(at, 2)));
  }
  return base64(digest);
}

void append_websocket_frame(ByteBuffer& out, WebSocketOpcode opcode, std::string_view payload) {
  const std::uint64_t size = payload.size();
  const unsigned mark = size <= kShortPayloadMax ? static_cast<unsigned>(size)
                        : size <= UINT16_MAX     ? kLengthInTwoBytes
                                                 : kLengthInEightBytes;
  out.push_back(static_cast<char>(kFinalFrameBit | static_cast<unsigned>(opcode)));
  out.push_back(static_cast<char>(mark));
  for (std::size_t left = extended_length_bytes(mark); left > 0; --left)
    out.push_back(static_cast<char>(size >> (8 * (left - 1))));
  out.append(payload);
}

WebSocketReader::Status WebSocketReader::step(ByteBuffer& in, ByteBuffer& data, ByteBuffer& out) {
  if (in.empty()) return Status::kNeedMore;
  if (payload_left_ == 0) {
    if (const Status status = read_head(in, out); status != Status::kContinue) return status;
  }
  const auto bytes = static_cast<std::size_t>(std::min<std::uint64_t>(payload_left_, in.size()));
  unmask(in, bytes, data);
  payload_left_ -= bytes;
  return Status::kContinue;
}

// Reads a frame's header. A control frame is short, so its payload is read here too.
WebSocketReader::Status WebSocketReader::read_head(ByteBuffer& in, ByteBuffer& out) {
  const std::string_view head = in.view();
  if (head.size() < 2) return Status::kNeedMore;
  const auto byte = [head](std::size_t at) -> unsigned { return static_cast<unsigned char>(head[at]); };
  const auto opcode = static_cast<WebSocketOpcode>(byte(0) & kOpcodeBits);
  const bool is_final = (byte(0) & kFinalFrameBit) != 0;
  const unsigned mark = byte(1) & ~kMaskedBit;
  const bool is_control = opcode >= WebSocketOpcode::kClose;
  const bool is_in_order = is_control
                               ? opcode <= WebSocketOpcode::kPong && is_final && mark <= kShortPayloadMax
                               : opcode <= WebSocketOpcode::kBinary &&
                                     (opcode == WebSocketOpcode::kContinuation) == is_in_message_;
  if (!is_in_order || (byte(0) & kReservedFrameBits) != 0 || (byte(1) & kMaskedBit) == 0)
    return Status::kError;
  const std::size_t mask_begin = 2 + extended_length_bytes(mark);
  if (head.size() < mask_begin + mask_.size() + (is_control ? mark : 0)) return Status::kNeedMore;
  std::uint64_t length = mark <= kShortPayloadMax ? mark : 0;
  for (std::size_t at = 2; at < mask_begin; ++at) length = length << 8U | byte(at);
  if (length > INT64_MAX) return Status::kError;
  head.copy(mask_.data(), mask_.size(), mask_begin);
  mask_index_ = 0;
  in.consume(mask_begin + mask_.size());
  if (!is_control) {
    payload_left_ = length;
    is_in_message_ = !is_final;
    return Status::kContinue;
  }
  ByteBuffer payload;
  unmask(in, mark, payload);
  if (opcode == WebSocketOpcode::kPing) append_websocket_frame(out, WebSocketOpcode::kPong, payload.view());
  return opcode == WebSocketOpcode::kClose ? Status::kClose : Status::kContinue;
}

void WebSocketReader::unmask(ByteBuffer& in, std::size_t bytes, ByteBuffer& to) {
  if (bytes == 0) return;
  const std::string_view masked = in.view();
  char* plain = to.prepare(bytes);
  for (std::size_t i = 0; i < bytes; ++i)
    plain[i] = static_cast<char>(masked[i] ^ mask_[(mask_index_ + i) % mask_.size()]);
  mask_index_ = (mask_index_ + bytes) % mask_.size();
  to.commit(bytes);
  in.consume(bytes);
}

}  // namespace ringhold
