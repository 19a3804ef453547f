// ReplyFrames writes a data server's replies to one peer. Replies to executed commands with consecutive
// request numbers share one Replies frame, provided that the peer supports that frame. A peer shows its
// support by sending several commands in one frame itself. Every other reply gets its own Reply frame.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "cluster/peer/messages.h"
#include "common/wire/frame.h"

namespace ringhold {

class ReplyFrames {
 public:
  // `out` is the stream's output buffer. Other code may write frames to it, except between begin() and end().
  explicit ReplyFrames(ByteBuffer& out) : out_(out) {}

  void allow_sharing() { shares_frames_ = true; }
  // Starts a reply that is written in place. Append the reply to the returned buffer, and then call end().
  ByteBuffer& begin(std::uint64_t request);
  std::string_view written() const { return out_.view().substr(reply_offset_); }
  // These two functions return the number of bytes that the reply has added to the output. A reply that is
  // too large for any frame is replaced by an error.
  std::size_t end();
  std::size_t write(const ReplyMessage& message);

 private:
  std::uint8_t type() const {
    return static_cast<std::uint8_t>(shares_frames_ ? PeerMessage::kReplies : PeerMessage::kReply);
  }
  void begin_frame(std::uint64_t request);

  ByteBuffer& out_;
  OpenFrame frame_;
  // The request whose reply may be added to the open frame, or 0 if there is none.
  std::uint64_t next_request_ = 0;
  std::size_t begin_offset_ = 0;
  std::size_t reply_offset_ = 0;
  bool shares_frames_ = false;
};

// The replies to consecutive requests, starting with the request number `first`.
struct RepliesMessage {
  std::uint64_t first = 0;
  std::vector<std::string_view> replies;
};
// Returns false if the body is malformed. The replies are views into `body`.
bool read_message(std::string_view body, RepliesMessage& message);

}  // namespace ringhold
