// One connection to a Ringhold server (or any Redis) over TLS: commands in, replies out, in order.
//
// The heart of the C++ client library. Blocking; one thread. A reply that says -ERR is a reply: Result's
// error means that the connection is lost, or was never made, and that nothing more can be done with it.
// Whether commands whose replies are missing took effect is then unknown.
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
  // For connecting, and for a server that is silent while a reply is due; 0: for ever.
  std::chrono::milliseconds timeout{0};
  RespVersion version = RespVersion::k2;
  std::optional<Credentials> credentials;
  std::uint32_t database = 0;
  const std::atomic<bool>* interrupt = nullptr;  // while true, what waits gives up; may be null
  std::string server_name = {};                  // as in TlsConnection::Options
};

class Connection {
 public:
  // Connects, chooses the protocol's version, authenticates and selects the database. What the server says
  // against that is the error.
  static Result<std::unique_ptr<Connection>> open(const TlsContextPtr& context,
                                                  const ConnectionOptions& options);

  // Sends one command and waits for its reply.
  Result<ReplyValue> call(std::span<const std::string> args);

  // Pipelining: queue commands, flush them, then receive as many replies.
  void queue(std::span<const std::string> args);
  Result<void> flush();
  // SHUTDOWN has no reply: the server ends and says goodbye. That counts as OK. RESP3 pushes are dropped.
  Result<ReplyValue> receive();

  // For commands that have not one reply each, as SUBSCRIBE: sends one, then receives whatever comes, pushes
  // included. Precondition: no reply is due.
  Result<void> send(std::span<const std::string> args);
  Result<ReplyValue> receive_any();

  // Ends MULTI and WATCH, if there are any. Precondition: no reply is due.
  Result<void> discard_transaction();

  // Whether the connection still stands, as far as is known without sending anything.
  bool check();

  // For the replies from now on; 0: for ever.
  void set_timeout(std::chrono::milliseconds timeout) { options_.timeout = timeout; }
  void set_timeout_error(const char* text) { transport_->set_timeout_error(text); }
  // Nothing is waited for beyond it, not even the rest of a reply that is coming.
  void set_deadline(Deadline deadline) { deadline_ = deadline; }

  // For a caller that goes on with raw bytes. This object is of no more use. Precondition: no reply is due.
  std::unique_ptr<TlsConnection> release_transport() { return std::move(transport_); }

 private:
  Connection(std::unique_ptr<TlsConnection> transport, const ConnectionOptions& options)
      : transport_(std::move(transport)), options_(options) {}

  void write(std::span<const std::string> args);
  Result<void> greet();
  Result<void> select();
  // For what is waited for now.
  Deadline patience() const;
  Error describe(std::string_view what) const;
  bool has_ended_as_asked() const;

  std::unique_ptr<TlsConnection> transport_;
  ConnectionOptions options_;
  Deadline deadline_;
  ByteBuffer unsent_;
  ReplyParser parser_;
  std::uint64_t queued_ = 0;               // commands
  std::uint64_t received_ = 0;             // replies
  std::optional<std::uint64_t> shutdown_;  // which command was the last SHUTDOWN
};

}  // namespace ringhold::client
