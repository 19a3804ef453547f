// A TLS connection that blocks, with deadlines: the client's own small world (it is not part of the simulated
// one).
//
// It moves bytes; connection.h speaks RESP over it. Not thread-safe. Every error is one sentence that names
// the address and says what to do; after an error the connection is of no more use.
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

using Deadline = std::optional<std::chrono::steady_clock::time_point>;  // none: for ever
Deadline deadline_after(std::chrono::milliseconds timeout);             // 0: for ever

class TlsConnection {
 public:
  struct Options {
    Address address;
    std::chrono::milliseconds timeout{0};  // for TCP and the handshake together; 0: for ever
    // While it is true, whatever waits gives up. May be set from a signal handler; may be null.
    const std::atomic<bool>* interrupt = nullptr;
    std::string server_name = {};  // sent as SNI, and expected in the certificate; empty: the address's host
    Protocol protocol = Protocol::kRedis;
  };

  // To the first of the host's addresses that answers. Each has its share of the time, so that one which is
  // silent does not keep the others from being tried.
  static Result<std::unique_ptr<TlsConnection>> connect(const TlsContextPtr& context, const Options& options);
  // The same, once the addresses are known.
  static Result<std::unique_ptr<TlsConnection>> connect(const TlsContextPtr& context, const Options& options,
                                                        const addrinfo* targets, Deadline deadline);
  ~TlsConnection();
  TlsConnection(const TlsConnection&) = delete;
  TlsConnection& operator=(const TlsConnection&) = delete;

  // Sends all of `bytes`, and holds them once more until then. What arrives meanwhile goes to input(), so
  // that neither side waits for the other for ever.
  Result<void> send(std::string_view bytes, Deadline deadline);
  // Waits until there is more in input().
  Result<void> receive(Deadline deadline);
  // Takes what has arrived already; an error if the server has closed the connection.
  Result<void> take_arrived();
  ByteBuffer& input() { return input_; }
  // The server has closed the connection in good order: it did not crash, and nothing cut them off.
  bool said_goodbye() const { return said_goodbye_; }

  // For a caller that polls the socket itself. None of these waits.
  int socket() const { return socket_; }
  Result<void> queue(std::string_view bytes);
  void queue_goodbye() { session_->goodbye(cipher_out_); }
  std::size_t unsent() const { return cipher_out_.size(); }
  // Sends as much of what was queued as the socket takes.
  Result<void> send_some();
  // Reads once, into input(). False if there was nothing.
  Result<bool> read_some();
  // Sets what receive() says at its deadline. The text must outlive the connection.
  void set_timeout_error(const char* text) { timeout_error_ = text; }

 private:
  TlsConnection(TlsContextPtr context, const Options& options)
      : context_(std::move(context)), options_(options) {}

  Result<void> open(const addrinfo& target, Deadline deadline);
  Result<void> shake_hands(Deadline deadline);
  // Sends what stands in cipher_out_.
  Result<void> flush(Deadline deadline);
  // Reads once, without waiting, into cipher_in_. False if there was nothing.
  Result<bool> read_socket();
  // Waits for `events` of poll(2).
  Result<short> wait(short events, Deadline deadline, std::string_view what);
  Error describe(std::string_view what) const;

  TlsContextPtr context_;
  Options options_;
  const char* timeout_error_ = "no reply within the time that --timeout gives";
  int socket_ = -1;
  std::unique_ptr<TlsSession> session_;
  ByteBuffer input_;       // plaintext received
  ByteBuffer cipher_in_;   // received, not decrypted yet
  ByteBuffer cipher_out_;  // encrypted, not sent yet
  bool said_goodbye_ = false;
};

}  // namespace ringhold::client
