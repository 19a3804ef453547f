// LiveConnection: the connection of the interactive prompt. It connects on demand. After the connection is
// lost, it reconnects and restores the state that the user has set with AUTH, HELLO, SELECT and CLIENT
// SETNAME. An open transaction is not restored.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "client/modes/message_mode.h"
#include "client/modes/session.h"
#include "client/text/transaction_guard.h"

namespace ringhold::client {

class LiveConnection {
 public:
  explicit LiveConnection(const Session& session) : session_(session), initial_options_(session.connection) {}

  // The reason why a call got no reply.
  struct Failure {
    std::string message;
    bool sent = false;  // If true, the command may have taken effect.
  };

  Result<void> connect();
  // Switches to another server. The old connection is kept if the new one cannot be opened.
  Result<void> connect_to(const ConnectionOptions& to);
  // Call this before each command. If it returns a reply, show that reply and do not send the command.
  std::optional<ReplyValue> withhold(std::span<const std::string> args);
  // Sends a command, and connects first if needed. On success, returns nullopt and sets `reply`.
  std::optional<Failure> call(std::span<const std::string> args, ReplyValue& reply);

  // Like call(), for SUBSCRIBE and similar commands. Returns nullopt once the command is complete. If the
  // command subscribes, messages are shown until Ctrl-C or until the connection is lost.
  std::optional<Failure> send_channel_command(std::span<const std::string> args, const MessageSink& show);

  bool connected() const { return connection_ != nullptr; }
  // Returns true if call() found the connection closed and opened a new one, and clears that flag.
  bool take_reconnected() { return std::exchange(has_reconnected_, false); }
  const Address& address() const { return session_.connection.address; }
  std::uint32_t database() const { return session_.connection.database; }
  // Returns the database of the next command, which takes a SELECT that is queued in MULTI into account.
  std::uint32_t next_database() const { return queued_database_.value_or(database()); }
  const Session& session() const { return session_; }
  TransactionGuard& transaction() { return transaction_; }

 private:
  void drop();
  std::optional<Failure> connect_if_needed();
  Result<void> restore_session_state(Connection& connection) const;
  void record_session_state(std::span<const std::string> args, const ReplyValue& reply);

  Session session_;
  ConnectionOptions initial_options_;
  std::string client_name_;
  std::optional<std::uint32_t> queued_database_;  // Set by a SELECT within MULTI.
  std::unique_ptr<Connection> connection_;        // Null if not connected.
  TransactionGuard transaction_;
  bool was_closed_ = false;  // True if the server has closed the connection since the last command.
  bool has_reconnected_ = false;
};

}  // namespace ringhold::client
