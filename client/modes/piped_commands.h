// PipedCommands: sends commands ahead of their replies, and prints the replies in order.
//
// With --stop-at-error it sends nothing ahead: each command waits for the reply to the one before it.
//
// An error of any function means that the connection or the output is of no more use.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "client/modes/session.h"
#include "client/text/progress.h"
#include "client/text/transaction_guard.h"

namespace ringhold::client {

class PipedCommands {
 public:
  enum class Input {
    kLines,     // numbered by line; replies are printed
    kProtocol,  // numbered by command; replies are only counted
  };
  PipedCommands(Connection& connection, const Session& session, Progress& progress, Input input)
      : connection_(connection),
        output_(session.output),
        progress_(progress),
        input_(input),
        stops_at_error_(session.stops_at_error) {}

  Result<void> add(const std::vector<std::string>& args, std::uint64_t number);
  // A line that is not sent: `why` stands in place of its reply.
  Result<void> refuse(std::string_view line, const std::string& why, std::uint64_t number);
  // Sends what was added and prints all replies.
  Result<void> drain();

  // With --stop-at-error, whether a command has failed. The caller must then add no more.
  bool has_stopped() const { return stops_at_error_ && figures_.errors > 0; }

  // After a subscription, listen() is all that is left to do. It lasts until Ctrl-C.
  bool listens() const { return listens_; }
  Result<void> listen();

  // Counts a failure that has no reply.
  void count_error(const std::string& why, std::uint64_t number);
  // Call it last: a transaction without its EXEC is an error.
  void finish();
  void record_bytes(std::uint64_t bytes);
  const ProgressFigures& figures() const { return figures_; }

 private:
  struct Sent {
    std::uint64_t number;
    std::size_t bytes;
    std::vector<std::string> args;  // only of commands whose replies are printed or judged by their name
  };

  Result<void> send(const std::vector<std::string>& args, std::uint64_t number);
  Result<void> open_transaction(const std::vector<std::string>& args, std::uint64_t number);
  Result<void> ask_about_channels(const std::vector<std::string>& args, std::uint64_t number);
  Result<void> flush();
  Result<void> receive_until(std::size_t commands, std::size_t bytes);
  void show(const ReplyValue& reply, const Sent& command);
  void report_error(const std::string& why, std::uint64_t number);
  Result<void> print_pending();
  std::string_view unit() const { return input_ == Input::kLines ? "line" : "command"; }

  Connection& connection_;
  OutputStyle output_;
  Progress& progress_;
  Input input_;
  bool stops_at_error_;
  TransactionGuard transaction_;
  std::uint64_t last_number_ = 0;
  bool accepts_multi_ = false;  // the server has just done so, for this user
  bool was_error_ = false;      // the last reply
  bool listens_ = false;
  std::deque<Sent> sent_;
  std::size_t unsent_bytes_ = 0;
  std::size_t ahead_bytes_ = 0;
  std::string unprinted_;
  ProgressFigures figures_;
};

// Errors that are reported one by one; of a file that is wrong everywhere, more would help nobody.
inline constexpr std::uint64_t kErrorsReportedMax = 20;

}  // namespace ringhold::client
