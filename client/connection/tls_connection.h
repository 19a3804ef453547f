// TlsConnection: a blocking TLS connection with deadlines. It uses sockets and the clock directly, so it does
// not run in the simulator.
//
// It only transfers bytes; connection.h speaks RESP over it. It is not thread-safe. Every error is one
// sentence that names the address and says what to do. After an error, the connection cannot be used.
#pragma once

#include <netdb.h>

#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <string_view>

#include "common/base/byte_buffer.h"
#include "common/base/result.h"
#include "common/reactor/address.h"
#include "common/tls/tls_context.h"
#include "common/tls/tls_session.h"

namespace ringhold::client {

using Deadline = std::optional<std::chrono::steady_clock::time_point>;  // Nullopt means no deadline.
Deadline deadline_after(std::chrono::milliseconds timeout);             // A timeout of 0 gives no deadline.

class TlsConnection {
 public:
  struct Options {
    Address address;
    // The timeout for the TCP connect and the TLS handshake together. 0 means no timeout.
    std::chrono::milliseconds timeout{0};
    // While this flag is true, every wait fails. A signal handler may set it. May be null.
    const std::atomic<bool>* interrupt = nullptr;
    // The name that is sent as SNI and expected in the certificate. If it is empty, the address's host is
    // used.
    std::string server_name = {};
    Protocol protocol = Protocol::kRedis;
  };

  // Connects to the first of the host's addresses that answers. Each address gets a share of the timeout, so
  // that a silent address does not keep the others from being tried.
  static Result<std::unique_ptr<TlsConnection>> connect(const TlsContextPtr& context, const Options& options);
  // Like the function above, for addresses that have already been resolved.
  static Result<std::unique_ptr<TlsConnection>> connect(const TlsContextPtr& context, const Options& options,
                                                        const addrinfo* targets, Deadline deadline);
  ~TlsConnection();
  TlsConnection(const TlsConnection&) = delete;
  TlsConnection& operator=(const TlsConnection&) = delete;

  // Sends all of `bytes`, and keeps an encrypted copy until they are sent. Data that arrives meanwhile is
  // read into input(), so that the two sides cannot deadlock.
  Result<void> send(std::string_view bytes, Deadline deadline);
  // Waits until more data has been added to input().
  Result<void> receive(Deadline deadline);
  // Reads the data that has already arrived, without waiting. Fails if the server has closed the connection.
  Result<void> read_available();
  ByteBuffer& input() { return input_; }
  // Returns true if the server closed the connection cleanly, as opposed to a crash or a network failure.
  bool was_closed_cleanly() const { return was_closed_cleanly_; }

  // The following functions never wait. They are for a caller that polls the socket itself.
  int socket() const { return socket_; }
  Result<void> queue(std::string_view bytes);
  // Queues the TLS close_notify alert, which tells the server that no more data follows.
  void queue_close_notify() { session_->goodbye(cipher_out_); }
  // Returns the number of encrypted bytes that have not been sent yet.
  std::size_t unsent() const { return cipher_out_.size(); }
  // Sends as much of the queued data as the socket accepts.
  Result<void> send_some();
  // Reads once into input(). Returns false if no data was available.
  Result<bool> read_some();
  // Sets the error message of receive() for a missed deadline. The text must outlive the connection.
  void set_timeout_error(const char* text) { timeout_error_ = text; }

 private:
  TlsConnection(TlsContextPtr context, const Options& options)
      : context_(std::move(context)), options_(options) {}

  Result<void> open(const addrinfo& target, Deadline deadline);
  Result<void> run_handshake(Deadline deadline);
  // Sends the content of cipher_out_.
  Result<void> flush(Deadline deadline);
  // Reads once into cipher_in_, without waiting. Returns false if no data was available.
  Result<bool> read_socket();
  // Waits for the poll(2) `events`. `what` is the error message for a missed deadline.
  Result<short> wait(short events, Deadline deadline, std::string_view what);
  Error make_error(std::string_view what) const;

  TlsContextPtr context_;
  Options options_;
  const char* timeout_error_ = "no reply within the time that --timeout gives";
  int socket_ = -1;
  std::unique_ptr<TlsSession> session_;
  ByteBuffer input_;       // Received plaintext.
  ByteBuffer cipher_in_;   // Received, but not decrypted yet.
  ByteBuffer cipher_out_;  // Encrypted, but not sent yet.
  bool was_closed_cleanly_ = false;
};

}  // namespace ringhold::client
