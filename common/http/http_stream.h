// HttpStream: translates an HTTP connection to RESP for a session.
//
// To the session that owns it, it is a client that speaks RESP: each HTTP request becomes one command in
// input(), and the reply that the session writes to output() becomes the response. So everything that a
// session does (roles, limits, order, routing, the slow log, back-pressure, large replies in pieces) works
// for HTTP as well, and no other code deals with HTTP. One request is processed at a time; further ones wait.
//
//   request head ─▶ plan ─▶ (AUTH, SELECT) ─▶ body ─▶ session ─▶ reply ─▶ response ─▶ the next request
//                     └▶ answered at once
//
// After GET /resp the connection is a tunnel: the client speaks RESP itself, in WebSocket frames.
//
// Owned by its session, lives on the loop of the stream that it wraps.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/guard.h"
#include "common/http/plan.h"
#include "common/http/reply_translator.h"
#include "common/http/request_parser.h"
#include "common/http/websocket.h"
#include "common/reactor/read_ahead.h"
#include "common/reactor/world.h"

namespace ringhold {

struct HttpOptions {
  HttpPages pages;
  std::size_t body_bytes_max = limits::kBulkBytesMax;
};

class HttpStream final : public Stream, private StreamHandler, private ReadAhead::Owner {
 public:
  // Bytes that `outer` has already received are kept.
  HttpStream(World& world, std::unique_ptr<Stream> outer, const HttpOptions& options);
  ~HttpStream() override;

  void set_handler(StreamHandler* handler) override { handler_ = handler; }
  const PeerInfo& peer() const override { return outer_->peer(); }
  void flush() override;
  std::size_t unsent() const override;
  bool reserve(std::size_t bytes) override { return outer_->reserve(bytes); }
  void count_memory() override;
  void pause_reading() override;
  void resume_reading() override;
  bool has_peer_left() const override { return outer_->has_peer_left(); }
  bool has_dropped_output() const override { return outer_->has_dropped_output(); }
  void close() override;
  void abort() override { outer_->abort(); }

  void set_body_bytes_max(std::size_t bytes_max);
  // The next request logs in anew, even if it has the credentials of the last one.
  void doubt_credentials() { is_login_stale_ = true; }
  // Schedules the processing of bytes that have already arrived, for later in this turn.
  void start();
  // The client sends no more. Its complete requests are answered, and then the connection is closed.
  void end_input();
  bool has_input_ended() const { return has_input_ended_; }

 private:
  enum class State : std::uint8_t {
    kHead,       // reads a request's head
    kPreparing,  // waits for the reply to AUTH, RESET or SELECT
    kBody,       // passes a body on to the session
    kSkipping,   // discards the rest of a body, because the answer has been written
    kReplying,   // waits for the command's reply
    kTunnel,     // passes RESP on in both directions
    kEnd,        // the connection ends: nothing more is read
  };
  struct Tunnel {
    WebSocketReader reader;
    std::string_view farewell = kWebSocketNormalEnd;  // the payload of the Close frame
    bool is_flush_due = false;
    bool has_client_left = false;
  };

  void on_input() override;
  void on_drained() override;
  bool on_goodbye() override;
  void on_closed(const Error& why) override;
  void on_stalled() override;
  void on_overrun() override;

  void note_high();
  void tell_drained();
  void run();
  bool step();  // false: it has to wait
  bool read_request();
  bool wait_for_input();
  void take_head();
  void carry_out();
  void select(std::uint8_t database);
  void refuse_and_skip(const HttpAnswer& answer);
  std::optional<HttpAnswer> authenticate();
  std::optional<HttpAnswer> refusal_if_unauthenticated() const;
  void begin_body();
  void begin_command(ByteBuffer& out, std::uint64_t body_bytes) const;
  std::size_t chunked_bytes() const;
  void take_chunks();
  void refuse_chunks();
  void take_body(std::string_view piece);
  void finish_request();
  void give_to_session();
  bool translate();
  bool translate_preparation();
  void finish_response();
  void begin_tunnel();
  void flush_tunnel();
  bool write_frame();
  bool read_frame();
  void fail(int status, std::string_view what);
  ResponseContext context(bool close) const;
  bool wants_close() const;
  void end_if_written();
  void report_held();
  void update_outer();
  void wait_for_client();
  std::optional<std::chrono::microseconds> patience() const;
  void watch_time();
  void on_time();

  World& world_;
  std::unique_ptr<Stream> outer_;
  HttpOptions options_;
  StreamHandler* handler_ = nullptr;
  HttpRequestParser parser_;
  ReplyTranslator translator_;
  HttpPlan plan_;
  State state_ = State::kHead;
  std::string authorization_;  // the session's present credentials; empty: only the certificate
  bool is_login_stale_ = false;
  std::string asked_;                         // credentials that the session is checking
  std::optional<std::uint8_t> database_ = 0;  // that the session has selected, if that is known
  std::optional<std::uint8_t> selecting_;     // the database that the session is selecting
  ByteBuffer chunks_;                         // a body of unknown length, until it is whole
  std::unique_ptr<Tunnel> tunnel_;            // null while requests are read
  std::unique_ptr<Timer> timer_;
  std::unique_ptr<ReadAhead> read_ahead_;  // null until the client has blocked it
  MonoTime wakes_at_{};                    // when it fires
  MonoTime progress_at_{};                 // when the client last made progress
  bool has_input_ended_ = false;           // see end_input()
  bool running_ = false;
  bool session_paused_ = false;
  bool was_high_ = false;      // the session has seen unsent() above its mark: on_drained is due
  bool closing_ = false;       // the session wants it closed
  bool outer_closed_ = false;  // close() was called
  bool outer_paused_ = false;
  bool gone_ = false;
  Guard guard_;
};

}  // namespace ringhold
