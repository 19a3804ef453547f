// TransactionGuard: tracks the transaction that a user enters at the prompt or through a pipe, from WATCH or
// MULTI to EXEC. It does no I/O.
//
// A server aborts a transaction only for errors that it sees. If the client drops a line or loses the
// connection, the guard aborts the transaction instead, and keeps the remaining lines from running as
// separate commands.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "common/resp/reply_parser.h"

namespace ringhold::client {

class TransactionGuard {
 public:
  // Says what to do instead of sending a command that belongs to an aborted transaction.
  struct Withheld {
    ReplyValue reply;   // The reply to show instead of sending the command.
    bool ends = false;  // If true, the caller must now discard the transaction at the server.
  };
  // Call this before each command is sent. Returns nullopt if the command should be sent.
  std::optional<Withheld> admit(std::span<const std::string> args);
  // Call this for a line that the client refuses. The line may have been meant as WATCH or MULTI.
  void skip(std::string_view line);
  // Call this if a command was not sent, the connection was lost, or MULTI was refused. It has no effect
  // outside a transaction.
  void abort();

  bool is_open() const { return is_open_; }
  // Returns true if the last command was the MULTI that opened the transaction.
  bool has_just_opened() const { return is_open_ && !has_lines_after_multi_; }
  // Returns a message for the user once after each abort, and otherwise an empty string.
  std::string_view take_notice() { return std::exchange(notice_, {}); }

 private:
  bool is_watching_ = false;
  bool is_open_ = false;
  bool has_lines_after_multi_ = false;  // True if a line has followed MULTI.
  bool is_aborted_ = false;
  std::string_view notice_;
};

}  // namespace ringhold::client
