// ReplyFrames: writes a data server's replies to one peer. Replies of executed commands with consecutive
// numbers share a Replies frame, if the peer has shown by a Run that it knows these. All others are Reply
// frames.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "cluster/peer/messages.h"
#include "common/wire/frame.h"

namespace ringhold {

class ReplyFrames {
 public:
  // `out` is the stream's output. Others may write frames to it, but not between begin() and end().
  explicit ReplyFrames(ByteBuffer& out) : out_(out) {}

  void allow_sharing() { is_sharing_ = true; }
  // For a reply that is written in place: append it to the result, and call end().
  ByteBuffer& begin(std::uint64_t request);
  std::string_view written() const { return out_.view().substr(reply_at_); }
  // These two return the number of bytes that the reply has added. One that fits into no frame becomes an
  // error.
  std::size_t end();
  std::size_t write(const ReplyMessage& message);

 private:
  std::uint8_t type() const {
    return static_cast<std::uint8_t>(is_sharing_ ? PeerMessage::kReplies : PeerMessage::kReply);
  }
  void begin_frame(std::uint64_t request);

  ByteBuffer& out_;
  OpenFrame frame_;
  std::uint64_t next_request_ = 0;  // whose reply may join the frame; 0: none
  std::size_t began_at_ = 0;
  std::size_t reply_at_ = 0;
  bool is_sharing_ = false;
};

// The replies to the commands with the numbers from `first` on.
struct RepliesMessage {
  std::uint64_t first = 0;
  std::vector<std::string_view> replies;
};
// False if the body is malformed. Views point into it.
bool read_message(std::string_view body, RepliesMessage& message);

}  // namespace ringhold
