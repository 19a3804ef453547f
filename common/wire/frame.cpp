#include "common/wire/frame.h"

#include <fmt/format.h>

#include "common/base/check.h"
#include "common/wire/codec.h"

namespace ringhold {

namespace {
// What the length field counts besides the body: version and type.
constexpr std::size_t kCountedHeaderBytes = 2;

void set_frame_length(ByteBuffer& out, std::size_t start, std::size_t end) {
  const std::size_t length = end - start - (kFrameHeaderBytes - kCountedHeaderBytes);
  INVARIANT(length <= limits::kFrameBytesMax);
  store_fixed(out.data_at(start), static_cast<std::uint32_t>(length));
}
}  // namespace

FrameParser::Status FrameParser::next(std::string_view input) {
  if (input.size() < kFrameHeaderBytes) {
    missing_ = kFrameHeaderBytes - input.size();
    return Status::kNeedMore;
  }
  WireReader header(input.substr(0, kFrameHeaderBytes));
  const std::uint32_t length = header.u32();
  const std::uint8_t version = header.u8();
  const std::uint8_t type = header.u8();
  if (version != kFrameVersion) {
    error_ = fmt::format(
        "a frame has protocol version {}, but this process speaks version {}; run the same release on every "
        "host",
        version, kFrameVersion);
    return Status::kError;
  }
  if (length < kCountedHeaderBytes || length > frame_bytes_max_) {
    error_ = fmt::format("a frame has a length of {} bytes; {} to {} are allowed", length,
                         kCountedHeaderBytes, frame_bytes_max_);
    return Status::kError;
  }
  const std::size_t total = kFrameHeaderBytes - kCountedHeaderBytes + length;
  if (input.size() < total) {
    missing_ = total - input.size();
    return Status::kNeedMore;
  }
  frame_ = {type, input.substr(kFrameHeaderBytes, total - kFrameHeaderBytes)};
  consumed_ = total;
  return Status::kFrame;
}

FrameWriter::FrameWriter(ByteBuffer& out, std::uint8_t type, std::size_t later_bytes)
    : out_(out), start_(out.size()), later_bytes_(later_bytes) {
  WireWriter writer(out);
  writer.u32(0);
  writer.u8(kFrameVersion);
  writer.u8(type);
}

FrameWriter::~FrameWriter() {
  set_frame_length(out_, start_, out_.size() + later_bytes_);
}

void OpenFrame::grow(ByteBuffer& out, std::uint8_t type) {
  end_ = out.size();
  *out.data_at(start_ + kFrameHeaderBytes - 1) = static_cast<char>(type);
  set_frame_length(out, start_, end_);
}

}  // namespace ringhold
