// PipedCommands: pipelines commands, and prints their replies in order.
//
// With --stop-at-error there is no pipelining: each command waits for the previous reply.
//
// If any function returns an error, the connection or the output can no longer be used.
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
    kLines,     // Commands are numbered by line, and replies are printed.
    kProtocol,  // Commands are numbered in sequence, and replies are only counted.
  };
  PipedCommands(Connection& connection, const Session& session, Progress& progress, Input input)
      : connection_(connection),
        output_(session.output),
        progress_(progress),
        input_(input),
        stops_at_error_(session.stops_at_error) {}

  Result<void> add(const std::vector<std::string>& args, std::uint64_t number);
  // Records a line that is not sent, and reports `why` in place of its reply.
  Result<void> refuse(std::string_view line, const std::string& why, std::uint64_t number);
  // Sends all added commands, and prints all replies.
  Result<void> drain();

  // With --stop-at-error, returns true if a command has failed. The caller must then add no more commands.
  bool has_stopped() const { return stops_at_error_ && stats_.errors > 0; }

  // After a subscription, listens() is true, and the caller may only call listen(), which runs until Ctrl-C.
  bool listens() const { return listens_; }
  Result<void> listen();

  // Counts a failure that has no reply.
  void count_error(const std::string& why, std::uint64_t number);
  // Call this last. It reports a transaction without an EXEC as an error.
  void finish();
  void record_bytes(std::uint64_t bytes);
  const ProgressStats& stats() const { return stats_; }

 private:
  struct SentCommand {
    std::uint64_t number;
    std::size_t bytes;
    // Kept only if the reply is printed, or if its meaning depends on the command.
    std::vector<std::string> args;
  };

  Result<void> send(const std::vector<std::string>& args, std::uint64_t number);
  Result<void> open_transaction(const std::vector<std::string>& args, std::uint64_t number);
  Result<void> send_channel_command(const std::vector<std::string>& args, std::uint64_t number);
  Result<void> flush();
  Result<void> receive_until(std::size_t commands, std::size_t bytes);
  void show(const ReplyValue& reply, const SentCommand& command);
  void report_error(const std::string& why, std::uint64_t number);
  Result<void> print_pending();
  std::string_view position_noun() const { return input_ == Input::kLines ? "line" : "command"; }

  Connection& connection_;
  OutputStyle output_;
  Progress& progress_;
  Input input_;
  bool stops_at_error_;
  TransactionGuard transaction_;
  std::uint64_t last_number_ = 0;
  bool accepts_multi_ = false;         // True if the server has recently accepted MULTI from this user.
  bool was_last_reply_error_ = false;  // True if the last reply was an error.
  bool listens_ = false;
  std::deque<SentCommand> awaiting_reply_;
  std::size_t unsent_bytes_ = 0;
  std::size_t in_flight_bytes_ = 0;
  std::string unprinted_;
  ProgressStats stats_;
};

// The number of errors that are reported individually. More would not help with a file that is wrong
// throughout.
inline constexpr std::uint64_t kErrorsReportedMax = 20;

}  // namespace ringhold::client
