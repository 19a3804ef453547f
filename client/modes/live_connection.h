// The connection of a person at a terminal: it is made when it is needed, and when it was lost it is made
// anew with all that was agreed on by hand (AUTH, HELLO, SELECT, CLIENT SETNAME). A transaction does not
// outlive it.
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
  explicit LiveConnection(const Session& session) : session_(session), at_start_(session.connection) {}

  // Why a call has no reply.
  struct Failure {
    std::string message;
    bool sent = false;  // the command may have taken effect
  };

  Result<void> connect();
  // To another server from now on; the old connection is given up only if the new one stands.
  Result<void> connect_to(const ConnectionOptions& to);
  // Call it before each command. If it returns a reply, show that and send nothing.
  std::optional<ReplyValue> withhold(std::span<const std::string> args);
  // Connects if need be. `reply` is set if nothing is returned.
  std::optional<Failure> call(std::span<const std::string> args, ReplyValue& reply);

  // The same for SUBSCRIBE and its kin, with all that they bring: nothing is returned once the command is
  // done. Messages have no such end: they are shown until Ctrl-C, or until the connection is lost.
  std::optional<Failure> ask_about_channels(std::span<const std::string> args, const MessageSink& show);

  bool connected() const { return connection_ != nullptr; }
  // Whether call() found the connection closed, and made a new one; asking resets it.
  bool take_renewed() { return std::exchange(renewed_, false); }
  const Address& address() const { return session_.connection.address; }
  std::uint32_t database() const { return session_.connection.database; }
  // The database of the next command: within MULTI, a queued SELECT counts.
  std::uint32_t next_database() const { return queued_database_.value_or(database()); }
  const Session& session() const { return session_; }
  TransactionGuard& transaction() { return transaction_; }

 private:
  void drop();
  std::optional<Failure> connect_if_needed();
  Result<void> agree_again(Connection& connection) const;
  void note(std::span<const std::string> args, const ReplyValue& reply);

  Session session_;
  ConnectionOptions at_start_;
  std::string name_;
  std::optional<std::uint32_t> queued_database_;  // by a SELECT within MULTI
  std::unique_ptr<Connection> connection_;        // null: not connected
  TransactionGuard transaction_;
  bool was_closed_ = false;  // by the server, since the last command
  bool renewed_ = false;
};

}  // namespace ringhold::client
