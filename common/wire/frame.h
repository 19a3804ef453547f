// Frames of the peer protocol: u32 length of what follows (little-endian), u8 version, u8 type, body.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/byte_buffer.h"
#include "common/base/limits.h"

namespace ringhold {

inline constexpr std::uint8_t kFrameVersion = 1;
inline constexpr std::size_t kFrameHeaderBytes = 6;

struct Frame {
  std::uint8_t type = 0;
  std::string_view body;  // a view into the parsed input
};

// Finds frames in a byte stream. Stateless, because reading a header again is cheap.
class FrameParser {
 public:
  enum class Status { kNeedMore, kFrame, kError };

  explicit FrameParser(std::size_t frame_bytes_max = limits::kFrameBytesMax)
      : frame_bytes_max_(frame_bytes_max) {}

  // `input` starts at a frame's first byte. After kFrame, frame() and consumed() are valid until the input
  // changes. kError is final: too long, too short, or of another version; error() says which.
  Status next(std::string_view input);

  const Frame& frame() const { return frame_; }
  std::size_t consumed() const { return consumed_; }
  // After kNeedMore: the minimum number of bytes that are missing.
  std::size_t missing() const { return missing_; }
  const std::string& error() const { return error_; }

 private:
  std::size_t frame_bytes_max_;
  Frame frame_;
  std::size_t consumed_ = 0;
  std::size_t missing_ = 0;
  std::string error_;
};

// Writes one frame: the header first, with its length filled in when the writer is destroyed.
class FrameWriter {
 public:
  // `later_bytes` more belong to the frame, which the caller sends afterwards.
  FrameWriter(ByteBuffer& out, std::uint8_t type, std::size_t later_bytes = 0);
  ~FrameWriter();
  FrameWriter(const FrameWriter&) = delete;
  FrameWriter& operator=(const FrameWriter&) = delete;

 private:
  ByteBuffer& out_;
  std::size_t start_;  // offset of the header within the buffer's content
  std::size_t later_bytes_;
};

// Remembers a complete frame in a stream's output, so that more can be added to it before it is sent.
class OpenFrame {
 public:
  OpenFrame() = default;
  // The frame reaches from byte `start` to the end of `out`.
  OpenFrame(const ByteBuffer& out, std::size_t start)
      : generation_(out.generation()), start_(start), end_(out.size()) {}

  // Whether nothing has been sent since, and nothing has been written behind the frame.
  bool can_grow(const ByteBuffer& out) const {
    return end_ != 0 && out.size() == end_ && out.generation() == generation_;
  }
  // Makes all that was appended since can_grow() a part of the frame, which has this type from now on.
  void grow(ByteBuffer& out, std::uint8_t type);
  std::size_t start() const { return start_; }
  std::size_t bytes() const { return end_ - start_; }

 private:
  std::size_t generation_ = 0;
  std::size_t start_ = 0;
  std::size_t end_ = 0;
};

}  // namespace ringhold
