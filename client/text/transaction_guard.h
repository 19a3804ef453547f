// TransactionGuard: follows the transaction that a user types, from WATCH or MULTI to EXEC, for the prompt
// and for pipes. Pure.
//
// A server aborts a transaction only for the errors that it sees. If a line or the connection is lost, the
// guard aborts it instead, and keeps the remaining lines from running one by one.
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
  struct Withheld {
    ReplyValue reply;   // shown in place of the server's
    bool ends = false;  // the server's part of the transaction must be discarded now
  };
  // Takes each command before it is sent. None: send it.
  std::optional<Withheld> admit(std::span<const std::string> args);
  // Takes a line that the client refuses. It may have been meant as WATCH or MULTI.
  void skip(std::string_view line);
  // A command was not sent, the connection is gone, or MULTI was refused. No effect outside of a transaction.
  void abort();

  bool is_open() const { return is_open_; }
  // Whether the last command was the MULTI that opened it.
  bool has_just_opened() const { return is_open_ && !has_lines_; }
  // What to tell the user, once after each abort; else empty.
  std::string_view take_notice() { return std::exchange(notice_, {}); }

 private:
  bool watches_ = false;
  bool is_open_ = false;
  bool has_lines_ = false;  // after MULTI
  bool is_aborted_ = false;
  std::string_view notice_;
};

}  // namespace ringhold::client
