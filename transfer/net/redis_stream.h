// RedisStream: an outgoing Stream on a libuv socket, in plaintext or by TLS. It lives on the resolver's loop.
//
// The states are connecting → (handshake) → open → (closing) → closed. The stream has a timeout while it is
// connecting, handshaking or closing. After a failed write the stream keeps reading, because the peer's last
// bytes often explain why it has disconnected. input() keeps its content after on_closed().
#pragma once

#include <uv.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "common/base/guard.h"
#include "common/net/tcp_connect.h"
#include "common/reactor/stream.h"
#include "common/tls/tls_session.h"

namespace ringhold::limits {

// The timeout for name resolution, connection and handshake together. It is longer than kConnectTimeout,
// because the server may be on another continent, and no client is waiting.
inline constexpr auto kRedisConnectTimeout = std::chrono::seconds(10);
// The maximum number of bytes that one write copies from output().
inline constexpr std::size_t kRedisWriteBytes = 256 * kKiB;

}  // namespace ringhold::limits

namespace ringhold::transfer {

class RedisStream final : public Stream {
 public:
  // Pass null as `tls` for plaintext.
  RedisStream(Resolver& resolver, const Address& address, SSL_CTX* tls, StreamHandler& handler,
              std::chrono::milliseconds connect_timeout = limits::kRedisConnectTimeout);
  ~RedisStream() override;

  void set_handler(StreamHandler* handler) override { handler_ = handler; }
  const PeerInfo& peer() const override { return peer_; }
  void flush() override;
  std::size_t unsent() const override;
  void pause_reading() override;
  void resume_reading() override;
  void close() override;
  void abort() override;

 private:
  enum class State : std::uint8_t { kConnecting, kHandshaking, kOpen, kClosing, kClosed };

  uv_stream_t* handle() const { return reinterpret_cast<uv_stream_t*>(socket_); }
  void on_dialed(const Result<uv_tcp_t*>& connected);
  void on_timer();

  void update_reading();
  void on_read(ssize_t size, const char* bytes);
  void receive(std::string_view wire);
  Error tls_failure() const;
  void on_input_ended(Error why);
  void end_after_input();

  void send_output();
  std::string next_piece();
  void on_written(int status);

  void finish(Error why);
  void dispose();

  Loop& loop_;
  PeerInfo peer_;
  StreamHandler* handler_;
  std::chrono::milliseconds connect_timeout_;
  State state_ = State::kConnecting;
  TcpConnect* connect_ = nullptr;
  std::unique_ptr<TlsSession> tls_;
  ByteBuffer unwritten_ciphertext_;  // Encrypted bytes from `tls_` that have not been written yet.
  std::unique_ptr<Timer> timeout_timer_;
  uv_tcp_t* socket_ = nullptr;
  std::optional<Error> input_end_reason_;  // If set, the reason why no more input will arrive.
  std::optional<Error> write_error_;       // If set, the reason why no more output can be sent.
  bool has_tls_failed_ = false;
  bool is_paused_ = false;
  bool is_reading_ = false;
  bool is_writing_ = false;
  bool is_flush_due_ = false;
  bool is_drain_due_ = false;
  bool has_sent_close_notify_ = false;
  bool has_received_close_notify_ = false;
  Guard guard_;
};

}  // namespace ringhold::transfer
