// StreamCore: the half of a stream that talks to libuv and OpenSSL. UvStream is the half that its user owns.
//
//   kConnecting ─▶ kHandshaking ─▶ kOpen ─▶ kClosing ─▶ kLingering ─▶ kClosed
//
// kClosing: the rest of the output is on its way, then a TLS goodbye and a FIN. kLingering: waits for the
// peer's end, discarding what it sends, because closing with bytes unread resets the connection and may
// destroy what the peer has not read yet. Every failure ends in finish(), which notifies the user once, by a
// deferred call.
//
// Reading: one read of the socket → one feed of the TLS session → one on_input. Writing: nothing until the
// end of the turn; then the output is encrypted, in slices, into the hub's scratch buffer and offered to the
// kernel. What the kernel does not accept becomes a WriteRequest, and no more is encrypted until that is
// done; so a stream holds at most one slice of ciphertext.
//
// Owned by its UvStream, or by the listener until its handshake is complete. Its libuv handles are separate
// objects on the heap that free themselves, so it can be destroyed whenever none of its functions is on the
// stack (Loop::destroy_after_tasks ensures that).
#pragma once

#include <uv.h>

#include <memory>
#include <optional>
#include <string>

#include "common/net/output_chain.h"
#include "common/net/stream_hub.h"
#include "common/net/tcp_connect.h"
#include "common/reactor/stream.h"
#include "common/tls/ticket_cache.h"
#include "common/tls/tls_session.h"
#include "common/tls/trust_check.h"

namespace ringhold {

class UvStream;

// The owner of an accepted core until its handshake is complete.
class HandshakeObserver {
 public:
  virtual ~HandshakeObserver() = default;
  virtual void on_established(StreamCore& core) = 0;
  // The handshake has failed; the core still exists for a moment, so that the peer gets the reason.
  virtual void on_refused(StreamCore& core, const Error& why) = 0;
  // The peer closed the connection during the handshake, without an alert. Browsers do this when they first
  // find out whether a certificate is asked for, and when they have opened more connections than they need.
  virtual void on_left(StreamCore& core, const Error& why) = 0;
  // Like on_refused: it was admitted only in case it is a link, and is none.
  virtual void on_over_limit(StreamCore& core, const Error& why) = 0;
  // The connection was never established; destroy the core now.
  virtual void on_gone(StreamCore& core) = 0;
};

class StreamCore : public std::enable_shared_from_this<StreamCore> {
 public:
  struct Accepted {
    uv_tcp_t* socket;  // the core takes ownership
    Address peer;
    // Counts the connection in its listener's limits; released when it closes.
    std::shared_ptr<void> admission;
    HandshakeObserver* observer;
    bool asks_for_certificate;
    std::string refusal;  // if not empty, only a link is accepted, and this is the reason
  };
  struct Outgoing {
    Address address;
    std::string host;  // where to connect: that of `address`, or an IP address for it
    Protocol protocol;
    StreamHandler* handler;
    std::shared_ptr<TicketCache> tickets;  // shared: streams outlive a change of certificates
  };

  static std::shared_ptr<StreamCore> accept(StreamHub& hub, TlsContextPtr context, Accepted accepted);
  static std::shared_ptr<StreamCore> connect(StreamHub& hub, TlsContextPtr context, Outgoing outgoing);
  ~StreamCore();
  StreamCore(const StreamCore&) = delete;
  StreamCore& operator=(const StreamCore&) = delete;

  // For UvStream; see Stream for descriptions.
  void attach(UvStream* stream) { stream_ = stream; }
  void set_handler(StreamHandler* handler) { handler_ = handler; }
  const PeerInfo& peer() const { return peer_; }
  // Precondition: established. Whether it resumed an earlier TLS session.
  bool resumed() const { return session_->resumed(); }
  void schedule_flush();
  void send(std::string_view bytes);
  void set_busy_signal(std::string_view message);
  bool send_shared(std::span<const std::string_view> pieces);
  std::size_t unsent() const;
  std::size_t unsent_shared() const { return chain_.shared_bytes(); }
  bool reserve(std::size_t bytes);
  void count_memory();
  void pause_reading();
  void resume_reading();
  bool has_peer_left() const;
  bool has_dropped_output() const { return has_dropped_output_; }
  void close();
  void abort(Error why);
  // The owner is being destroyed: closes at once, without callbacks.
  void orphan();

  // For StreamHub and its HandshakeQueue.
  void flush_now();
  void resume_turn();
  bool is_link() const { return peer_.protocol == Protocol::kPeer; }  // between servers
  // True if BufferMemory had chosen it.
  bool close_if_chosen();
  // Also if it is not established yet, because its handshake goes by the CAs that were trusted before.
  void close_if_untrusted(TrustCheck& trust);
  // Whether it is a link, or may become one, on which this process shows a certificate from another CA.
  bool is_outdated(std::uint64_t own_ca) const;
  bool is_open() const { return state_ == State::kOpen; }
  // Asks the user of an open link to replace it.
  void renew();

 private:
  enum class State { kConnecting, kHandshaking, kOpen, kClosing, kLingering, kClosed };
  struct WriteRequest;
  class SessionUse;

  StreamCore(StreamHub& hub, TlsContextPtr context);

  // Connecting and handshaking: stream_handshake.cpp.
  void start_timer(std::chrono::milliseconds delay);
  void on_timer();
  void adopt(uv_tcp_t* socket);
  void on_connect(Result<uv_tcp_t*> connected);
  void start_client_handshake();
  bool waits_for_handshake_step();
  std::string_view peek() const;
  void on_handshake_timeout();
  void turn_away();
  void advance_handshake(std::string_view received = {});
  void established();
  std::string reason_to_refuse() const;
  void refuse(Error why);
  void give_up_session(Error why);

  // Bytes: stream_io.cpp.
  static void lend_buffer(uv_handle_t* socket, std::size_t hint, uv_buf_t* buffer);
  static void on_read(uv_stream_t* socket, ssize_t got, const uv_buf_t* buffer);
  bool has_room() const;
  void update_reading();
  void note_read(std::size_t bytes);
  void receive(std::string_view ciphertext);
  void read_plaintext();
  TlsSession::Status decrypt(ByteBuffer& input);
  void keep_ticket();
  void end_of_input(int code);
  void peer_left(int code);
  void note_if_high();
  void pump();
  bool send_slice(std::size_t bytes, std::string_view behind = {});
  void end_busy_signal();
  void send_scratch();
  void start_write(ByteBuffer& rest);
  void on_written(int status);
  void write_failed(int code);
  // Whether bytes that are written now go straight to the kernel.
  bool is_clear() const {
    return state_ == State::kOpen && intact_ && write_ == nullptr && !write_broken_ && chain_.empty();
  }

  // Memory: stream_memory.cpp.
  BufferMemory::Use memory_use() const;
  void send_early();
  bool waits_for_memory();

  // The end: stream_core.cpp.
  void end(Error why);
  void closing_step();
  void finish(Error why);
  void dispose();

  StreamHub& hub_;
  TlsContextPtr context_;  // until the TLS session exists
  std::uint64_t own_ca_ = context_ != nullptr ? context_->own_ca() : 0;
  State state_ = State::kConnecting;
  PeerInfo peer_;
  UvStream* stream_ = nullptr;
  StreamHandler* handler_ = nullptr;
  HandshakeObserver* observer_ = nullptr;
  std::shared_ptr<void> admission_;
  std::shared_ptr<TicketCache> tickets_;  // null in accepted streams

  uv_tcp_t* socket_ = nullptr;
  TcpConnect* attempt_ = nullptr;
  // Created with the first bytes, so that silent connections cost little.
  std::unique_ptr<TlsSession> session_;
  std::unique_ptr<Timer> timer_;  // for the handshake, later for closing
  // Bytes that the kernel has not accepted yet; owned by libuv until its callback.
  WriteRequest* write_ = nullptr;
  ByteBuffer queued_;                        // ciphertext that waits for write_
  std::unique_ptr<BusySignals::Line> line_;  // null: no other thread uses the session

  Error why_;  // set from kClosing on, after a failed write, or with must_be_link_
  OutputChain chain_;
  BufferMemory::Account account_;
  std::uint64_t turn_ = 0;
  std::size_t turn_bytes_ = 0;  // read in that turn
  bool paused_ = false;         // by the user
  bool resting_ = false;        // until resume_turn(): it has had its share, or is in the HandshakeQueue
  bool reading_ = false;        // whether libuv is reading
  bool dirty_ = false;
  bool asks_for_certificate_ = true;
  bool must_be_link_ = false;
  bool is_being_renewed_ = false;
  bool claims_link_ = false;  // by its ClientHello
  bool has_received_ = false;
  bool has_only_hello_ = false;  // so OpenSSL holds no more than for an open connection
  bool was_high_ = false;
  std::optional<int> end_pending_;  // the peer left while paused; see peer_left()
  bool is_half_closed_ = false;     // the peer sends no more, and the user still answers
  bool peer_ended_ = false;         // its FIN or reset has arrived
  bool intact_ = false;             // the TLS session is established and can carry output
  bool is_between_flushes_ = true;  // all output of the last flush is encrypted
  bool goodbye_due_ = false;
  bool write_broken_ = false;
  bool has_dropped_output_ = false;
};

}  // namespace ringhold
