// Connection: a TLS connection to a Ringhold server or any Redis. It sends commands, and receives their
// replies in order.
//
// The C++ client library is built on this class. Its calls block, and it is not thread-safe. An error reply
// such as -ERR is returned as a normal reply. An error in the Result means that the connection was lost or
// never established, and cannot be used any more. It is then unknown whether the commands without a reply
// took effect.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "client/connection/tls_connection.h"
#include "common/base/byte_buffer.h"
#include "common/base/result.h"
#include "common/resp/reply_parser.h"
#include "common/resp/reply_writer.h"

namespace ringhold::client {

struct Credentials {
  std::string user = "default";
  std::string password;
};

struct ConnectionOptions {
  Address address;
  // The timeout for connecting, and for a server that is silent while a reply is due. 0 means no timeout.
  std::chrono::milliseconds timeout{0};
  RespVersion version = RespVersion::k2;
  std::optional<Credentials> credentials;
  std::uint32_t database = 0;
  const std::atomic<bool>* interrupt = nullptr;  // While this flag is true, every wait fails. May be null.
  // The name that is sent as SNI and expected in the certificate. If it is empty, the address's host is used.
  std::string server_name = {};
};

class Connection {
 public:
  // Connects, negotiates the protocol version, authenticates and selects the database. If the server refuses
  // any of these steps, its message is the error.
  static Result<std::unique_ptr<Connection>> open(const TlsContextPtr& context,
                                                  const ConnectionOptions& options);

  // Sends one command and waits for its reply.
  Result<ReplyValue> call(std::span<const std::string> args);

  // To pipeline commands, call queue() for each command, then flush(), and then receive() for each reply.
  void queue(std::span<const std::string> args);
  Result<void> flush();
  // Receives the next reply, and drops RESP3 pushes. SHUTDOWN has no reply, so a clean close of the
  // connection after it is returned as OK.
  Result<ReplyValue> receive();

  // These two functions are for commands that do not have exactly one reply, such as SUBSCRIBE. receive_any()
  // returns whatever arrives next, including pushes. Precondition: no reply is due.
  Result<void> send(std::span<const std::string> args);
  Result<ReplyValue> receive_any();

  // Cancels any open MULTI or WATCH. Precondition: no reply is due.
  Result<void> discard_transaction();

  // Returns true if the connection is still open, as far as can be known without sending anything.
  bool check();

  // Sets the timeout for all later replies. 0 means no timeout.
  void set_timeout(std::chrono::milliseconds timeout) { options_.timeout = timeout; }
  void set_timeout_error(const char* text) { transport_->set_timeout_error(text); }
  // Sets a time at which every wait ends, even the wait for the rest of a reply that is arriving.
  void set_deadline(Deadline deadline) { deadline_ = deadline; }

  // Hands over the transport to a caller that continues with raw bytes. This object cannot be used
  // afterwards. Precondition: no reply is due.
  std::unique_ptr<TlsConnection> release_transport() { return std::move(transport_); }

 private:
  Connection(std::unique_ptr<TlsConnection> transport, const ConnectionOptions& options)
      : transport_(std::move(transport)), options_(options) {}

  void write(std::span<const std::string> args);
  Result<void> negotiate_and_log_in();
  Result<void> select();
  // Returns the deadline for a wait that begins now.
  Deadline wait_deadline() const;
  Error make_error(std::string_view what) const;
  bool is_closed_by_shutdown() const;

  std::unique_ptr<TlsConnection> transport_;
  ConnectionOptions options_;
  Deadline deadline_;
  ByteBuffer unsent_;
  ReplyParser parser_;
  std::uint64_t commands_queued_ = 0;   // The number of commands queued so far.
  std::uint64_t replies_received_ = 0;  // The number of replies received so far.
  // The sequence number of the last SHUTDOWN among the queued commands, if there is one.
  std::optional<std::uint64_t> last_shutdown_number_;
};

}  // namespace ringhold::client
