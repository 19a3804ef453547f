#include "common/http/websocket.h"

#include <doctest/doctest.h>

#include <string>

namespace ringhold {
namespace {

using ReadStatus = WebSocketReader::Status;

// As a client sends it.
std::string masked_frame(unsigned first_byte, std::string_view payload) {
  constexpr std::string_view kMask = "\x37\xfa\x21\x3d";
  ByteBuffer plain;
  append_websocket_frame(plain, WebSocketOpcode::kBinary, payload);
  std::string frame(plain.view().substr(0, plain.size() - payload.size()));
  frame[0] = static_cast<char>(first_byte);
  frame[1] = static_cast<char>(frame[1] | 0x80);
  frame += kMask;
  for (std::size_t i = 0; i < payload.size(); ++i) frame += static_cast<char>(payload[i] ^ kMask[i % 4]);
  return frame;
}

struct FramesRead {
  ReadStatus status = ReadStatus::kNeedMore;
  std::string data;
  std::string out;
};

FramesRead read_frames(std::string_view bytes, std::size_t piece_bytes) {
  WebSocketReader reader;
  ByteBuffer in;
  ByteBuffer data;
  ByteBuffer out;
  ReadStatus status = ReadStatus::kNeedMore;
  for (std::size_t at = 0; at < bytes.size() && status == ReadStatus::kNeedMore; at += piece_bytes) {
    in.append(bytes.substr(at, piece_bytes));
    status = ReadStatus::kContinue;
    while (status == ReadStatus::kContinue) status = reader.step(in, data, out);
  }
  return {status, std::string(data.view()), std::string(out.view())};
}

TEST_CASE("websocket: the examples of RFC 6455, 5.7") {
  CHECK(read_frames("\x81\x85\x37\xfa\x21\x3d\x7f\x9f\x4d\x51\x58", 100).data == "Hello");
  ByteBuffer out;
  append_websocket_frame(out, WebSocketOpcode::kBinary, std::string(256, 'x'));
  CHECK(out.view().starts_with(std::string_view("\x82\x7e\x01\x00x", 5)));
  out.clear();
  append_websocket_frame(out, WebSocketOpcode::kBinary, std::string(65536, 'x'));
  CHECK(out.view().starts_with(std::string_view("\x82\x7f\0\0\0\0\0\x01\0\0x", 11)));
}

TEST_CASE("websocket: frames of every length, with a ping among them, in any pieces") {
  std::string bytes = masked_frame(0x02, "ab") + masked_frame(0x89, "there?") + masked_frame(0x80, "c");
  std::string expected = "abc";
  for (const std::size_t size : {0U, 125U, 126U, 65535U, 65536U}) {
    const std::string payload(size, static_cast<char>(size));
    bytes += masked_frame(0x82, payload);
    expected += payload;
  }
  bytes += masked_frame(0x8a, "") + masked_frame(0x88, kWebSocketNormalEnd) + masked_frame(0x82, "too late");
  for (const std::size_t piece_bytes : {1U, 3U, 1000U, 1000000U}) {
    const FramesRead read = read_frames(bytes, piece_bytes);
    CHECK(read.status == ReadStatus::kClose);
    CHECK((read.data == expected));
    CHECK(read.out == "\x8a\x06there?");
  }
}

TEST_CASE("websocket: what breaks the protocol ends the connection") {
  const std::string broken[] = {"\x82\x01x",  // no mask
                                masked_frame(0xc2, "a reserved bit"),
                                masked_frame(0x83, "an unknown opcode"),
                                masked_frame(0x8b, "an unknown control frame"),
                                masked_frame(0x80, "a continuation of nothing"),
                                masked_frame(0x02, "") + masked_frame(0x82, "a message within a message"),
                                masked_frame(0x09, "a ping in pieces"),
                                masked_frame(0x89, std::string(126, 'x')),
                                "\x82\xff" + std::string(12, '\xff')};
  for (const std::string& bytes : broken) {
    CAPTURE(bytes);
    const FramesRead read = read_frames(bytes, 1);
    CHECK(read.status == ReadStatus::kError);
    CHECK(read.data.empty());
  }
}

}  // namespace
}  // namespace ringhold
