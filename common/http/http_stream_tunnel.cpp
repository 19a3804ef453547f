// The part of HttpStream that runs after GET /resp. It carries the session's input and output unchanged in
// WebSocket frames.
#include <utility>

#include "common/http/http_stream.h"

namespace ringhold {

void HttpStream::begin_tunnel() {
  write_answer(outer_->output(), plan_.answer, context(false));
  state_ = State::kTunnel;
  tunnel_ = std::make_unique<Tunnel>();
  parser_.forget();
  plan_ = {};
}

// Schedules the sending of the session's output. The flush is deferred, because the session may be in the
// middle of a reply, and must not be given its next command at that point.
void HttpStream::flush_tunnel() {
  if (std::exchange(tunnel_->is_flush_due, true)) return;
  world_.scheduler.defer(guard_.wrap([this] {
    tunnel_->is_flush_due = false;
    run();
  }));
}

bool HttpStream::write_frame() {
  if (output().empty()) return false;
  const std::string_view piece = output().view().substr(0, limits::slow_reply_piece_bytes);
  append_websocket_frame(outer_->output(), WebSocketOpcode::kBinary, piece);
  output().consume(piece.size());
  output().release_if_empty();
  progress_at_ = world_.clock.turn_time();
  return true;
}

bool HttpStream::read_frame() {
  // A paused session reads no frames, unless the input has ended: the session must learn that its client has
  // left.
  if ((session_paused_ && !has_input_ended_) || closing_ || tunnel_->has_client_left) return false;
  const std::size_t before = input().size();
  switch (tunnel_->reader.step(outer_->input(), input(), outer_->output())) {
    case WebSocketReader::Status::kNeedMore:
      if (!has_input_ended_) return false;
      break;
    case WebSocketReader::Status::kContinue:
      if (input().size() > before) give_to_session();
      return true;
    case WebSocketReader::Status::kError:
      tunnel_->farewell = kWebSocketProtocolError;
      break;
    case WebSocketReader::Status::kClose:
      break;
  }
  // The session answers the commands that it has received, and then closes the stream.
  tunnel_->has_client_left = true;
  if (!handler_->on_goodbye()) state_ = State::kEnd;
  return true;
}

}  // namespace ringhold
