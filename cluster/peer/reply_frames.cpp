#include "cluster/peer/reply_frames.h"

#include "common/base/limits.h"
#include "common/resp/memory_errors.h"

namespace ringhold {

namespace {

constexpr std::string_view kReplyTooLarge = reply_too_large(/*has_changed_nothing=*/true);
constexpr std::size_t kReplyLengthBytes = sizeof(std::uint32_t);

}  // namespace

void ReplyFrames::begin_frame(std::uint64_t request) {
  {
    const FrameWriter frame(out_, type());
    if (shares_frames_) {
      WireWriter(out_).varint(request);
    } else {
      write_reply_head(out_, request);
    }
  }
  frame_ = {out_, begin_offset_};
}

ByteBuffer& ReplyFrames::begin(std::uint64_t request) {
  begin_offset_ = out_.size();
  const bool joins = next_request_ != 0 && request == next_request_ && frame_.can_grow(out_) &&
                     frame_.bytes() < limits::run_bytes_max;
  if (!joins) begin_frame(request);
  if (shares_frames_) {
    next_request_ = request + 1;
    out_.prepare(kReplyLengthBytes);
    out_.commit(kReplyLengthBytes);
  }
  reply_offset_ = out_.size();
  return out_;
}

std::size_t ReplyFrames::end() {
  if (out_.size() - frame_.start() > limits::kFrameBytesMax) {
    out_.truncate(reply_offset_);
    out_.append(kReplyTooLarge);
  }
  if (shares_frames_)
    store_fixed(out_.data_at(reply_offset_ - kReplyLengthBytes),
                static_cast<std::uint32_t>(out_.size() - reply_offset_));
  frame_.grow(out_, type());
  return out_.size() - begin_offset_;
}

std::size_t ReplyFrames::write(const ReplyMessage& message) {
  if (message.status == ReplyStatus::kDone) {
    begin(message.request)
        .append(message.reply.size() > limits::kFrameBytesMax ? kReplyTooLarge : message.reply);
    return end();
  }
  const std::size_t before = out_.size();
  write_message(out_, message);
  return out_.size() - before;
}

bool read_message(std::string_view body, RepliesMessage& message) {
  // Far more replies than can fit into limits::run_bytes_max.
  constexpr std::size_t kRepliesMax = 64 * limits::kKiB;
  WireReader in(body);
  message.first = in.varint();
  message.replies.clear();
  std::string_view rest = in.rest();
  for (std::size_t count = 0; rest.size() >= sizeof(std::uint32_t) && count < kRepliesMax; ++count) {
    const std::size_t length = load_fixed<std::uint32_t>(rest);
    rest.remove_prefix(sizeof(std::uint32_t));
    if (length > rest.size()) return false;
    message.replies.emplace_back(rest.data(), length);
    rest.remove_prefix(length);
  }
  return in.ok() && rest.empty();
}

}  // namespace ringhold
