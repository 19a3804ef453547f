#include "client/modes/piped_commands.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/modes/batch_mode.h"
#include "client/modes/interrupt.h"
#include "client/text/failed_reply.h"
#include "client/text/typed_command.h"
#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/resp/error_kinds.h"

namespace ringhold::client {

namespace {

// Commands are pipelined up to these limits, which match the servers' own limits.
const std::size_t kPipelinedCommandsMax = limits::in_flight_commands_max;
constexpr std::size_t kPipelinedBytesMax = limits::kInFlightBytesMax;
// Commands are flushed in batches of about this size.
constexpr std::size_t kSendBytes = 32 * limits::kKiB;
// Replies are printed in pieces of about this size.
constexpr std::size_t kPrintBytes = 64 * limits::kKiB;

bool may_change_rights(std::string_view name) {
  return equals_ignore_case(name, "auth") || equals_ignore_case(name, "hello") ||
         equals_ignore_case(name, "reset") || equals_ignore_case(name, "acl");
}

}  // namespace

Result<void> PipedCommands::add(const std::vector<std::string>& args, std::uint64_t number) {
  last_number_ = number;
  // Check the connection before sending. Only then can the user be told for certain that a transaction on a
  // lost connection has done nothing.
  if (transaction_.is_open() && awaiting_reply_.empty() && !connection_.check())
    return Error{fmt::format("the connection was lost; {} {} was not sent, nor what follows", position_noun(),
                             number)};
  if (const auto withheld = transaction_.admit(args)) {
    if (auto drained = drain(); !drained) return drained;
    ++stats_.commands;
    show(withheld->reply, {number, 0, {}});
    return withheld->ends ? connection_.discard_transaction() : Result<void>();
  }
  if (transaction_.has_just_opened()) return open_transaction(args, number);
  if (is_channel_command(args)) return send_channel_command(args, number);
  if (may_change_rights(args[0])) accepts_multi_ = false;
  if (input_ == Input::kLines && may_block(args)) connection_.set_timeout(std::chrono::milliseconds{0});
  return send(args, number);
}

// Sends MULTI. After a refused MULTI, the server would run the next commands individually, so they wait for
// the reply to MULTI. In a series of transactions only the first transaction waits. Otherwise each
// transaction would cost a round trip and its own commit.
Result<void> PipedCommands::open_transaction(const std::vector<std::string>& args, std::uint64_t number) {
  if (auto sent = send(args, number); !sent) return sent;
  if (accepts_multi_ && args.size() == 1 && equals_ignore_case(args[0], "multi")) return {};
  if (auto drained = drain(); !drained) return drained;
  accepts_multi_ = !was_last_reply_error_;
  if (was_last_reply_error_) transaction_.abort();
  return {};
}

Result<void> PipedCommands::send(const std::vector<std::string>& args, std::uint64_t number) {
  constexpr std::size_t kArgumentOverhead = 16;  // For "$12\r\n" and the final "\r\n".
  connection_.queue(args);
  std::size_t bytes = 0;
  for (const std::string& arg : args) bytes += arg.size() + kArgumentOverhead;
  const bool text = output_.format != OutputFormat::kJson && replies_with_text(args);
  const bool is_judged = stops_at_error_ && equals_ignore_case(args[0], "exec");
  awaiting_reply_.push_back({number, bytes, text || is_judged ? args : std::vector<std::string>{}});
  unsent_bytes_ += bytes;
  in_flight_bytes_ += bytes;
  if (stops_at_error_) return receive_until(0, 0);
  if (unsent_bytes_ >= kSendBytes) {
    if (const auto flushed = flush(); !flushed) return flushed.error();
  }
  if (awaiting_reply_.size() < kPipelinedCommandsMax && in_flight_bytes_ < kPipelinedBytesMax) return {};
  return receive_until(awaiting_reply_.size() / 2, kPipelinedBytesMax / 2);
}

Result<void> PipedCommands::drain() {
  // Forget that MULTI was accepted, because the input may now pause, and the user's rights may change
  // meanwhile.
  accepts_multi_ = false;
  if (auto received = receive_until(0, 0); !received) return received;
  return print_pending();
}

Result<void> PipedCommands::refuse(std::string_view line, const std::string& why, std::uint64_t number) {
  last_number_ = number;
  transaction_.skip(line);
  if (auto drained = drain(); !drained) return drained;
  if (input_ == Input::kLines && !stops_at_error_) unprinted_ += why + "\n";
  count_error(why, number);
  return {};
}

// SUBSCRIBE and similar commands have one answer for each channel, so they cannot be counted like other
// replies.
Result<void> PipedCommands::send_channel_command(const std::vector<std::string>& args, std::uint64_t number) {
  if (auto drained = drain(); !drained) return drained;
  progress_.hide();
  ++stats_.commands;
  const auto listens = client::send_channel_command(connection_, args, [&](const ReplyValue& message) {
    if (confirms_subscription(args, message)) catch_interrupts();
    show(message, {number, 0, {}});
    return print_pending().ok();
  });
  if (!listens) return listens.error();
  listens_ = *listens;
  return {};
}

Result<void> PipedCommands::listen() {
  return listen_until_interrupted(connection_, [this](const ReplyValue& message) {
    show(message, {last_number_, 0, {}});
    return print_pending().ok();
  });
}

void PipedCommands::count_error(const std::string& why, std::uint64_t number) {
  ++stats_.commands;
  report_error(why, number);
}

void PipedCommands::finish() {
  (void)print_pending();
  progress_.hide();
  if (has_stopped() && !listens_)
    report(Error{fmt::format("stopped at {} {}: nothing after it was sent", position_noun(), last_number_)});
  if (!transaction_.is_open()) return;
  stats_.errors = std::max<std::uint64_t>(stats_.errors, 1);
  report(Error{fmt::format("the transaction ends at {} {} without EXEC: nothing of it was executed",
                           position_noun(), last_number_)});
}

void PipedCommands::record_bytes(std::uint64_t bytes) {
  stats_.bytes = bytes;
  progress_.update(stats_);
}

Result<void> PipedCommands::flush() {
  unsent_bytes_ = 0;
  return connection_.flush();
}

Result<void> PipedCommands::receive_until(std::size_t commands, std::size_t bytes) {
  if (unsent_bytes_ > 0) {
    if (auto flushed = flush(); !flushed) return flushed;
  }
  while (!awaiting_reply_.empty() && (awaiting_reply_.size() > commands || in_flight_bytes_ > bytes)) {
    auto reply = connection_.receive();
    if (!reply) {
      return Error{fmt::format("{}; the replies from {} {} on are missing", reply.error().message,
                               position_noun(), awaiting_reply_.front().number)};
    }
    hide_echoed_url(*reply);
    ++stats_.commands;
    show(*reply, awaiting_reply_.front());
    in_flight_bytes_ -= awaiting_reply_.front().bytes;
    awaiting_reply_.pop_front();
    if (unprinted_.size() < kPrintBytes) continue;
    if (auto printed = print_pending(); !printed) return printed;
  }
  return {};
}

void PipedCommands::show(const ReplyValue& reply, const SentCommand& command) {
  was_last_reply_error_ = reply.is_error();
  if (input_ == Input::kLines && !(was_last_reply_error_ && stops_at_error_))
    unprinted_ += render_reply(reply, command.args, output_);
  if (!was_last_reply_error_) {
    const auto failure = command.args.empty() ? std::nullopt : failure_of(command.args[0], reply);
    if (failure) report_error(*failure, command.number);
    return;
  }
  if (has_code(reply, "NOPERM")) accepts_multi_ = false;
  report_error(reply.text, command.number);
}

// Prints the pending replies first, so that replies and errors appear in order on a terminal.
void PipedCommands::report_error(const std::string& why, std::uint64_t number) {
  constexpr std::size_t kErrorBytesMax = 300;
  if (stats_.errors++ >= kErrorsReportedMax) return;
  (void)print_pending();
  progress_.hide();
  report(Error{fmt::format("{} {}: {}", position_noun(), number, printable(why, kErrorBytesMax))});
}

Result<void> PipedCommands::print_pending() {
  if (unprinted_.empty()) return {};
  progress_.hide_if_stdout_is_terminal();
  const bool printed = print(unprinted_);
  unprinted_.clear();
  if (!printed) return Error{"cannot write to the standard output"};
  return {};
}

}  // namespace ringhold::client
