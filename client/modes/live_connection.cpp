#include "client/modes/live_connection.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "common/base/text.h"

namespace ringhold::client {

Result<void> LiveConnection::connect() {
  auto opened = session_.connect();
  if (!opened) return opened.error();
  if (const auto agreed = restore_session_state(**opened); !agreed) return agreed.error();
  connection_ = std::move(*opened);
  queued_database_.reset();
  // Replies have no timeout, because the user can press Ctrl-C instead.
  connection_->set_timeout(std::chrono::milliseconds{0});
  return {};
}

Result<void> LiveConnection::connect_to(const ConnectionOptions& to) {
  // Abort an open transaction even if connecting fails, because the next lines were meant for the other
  // server.
  transaction_.abort();
  auto before = std::exchange(connection_, nullptr);
  const ConnectionOptions old = std::exchange(session_.connection, to);
  auto connected = connect();
  if (!connected) {
    session_.connection = old;
    connection_ = std::move(before);
  }
  return connected;
}

Result<void> LiveConnection::restore_session_state(Connection& connection) const {
  // In TLS 1.3, a refusal of the client's certificate arrives only with the first reply, so send a PING.
  if (const auto pong = connection.call(std::vector<std::string>{"PING"}); !pong) return pong.error();
  if (client_name_.empty()) return {};
  const auto reply = connection.call(std::vector<std::string>{"CLIENT", "SETNAME", client_name_});
  if (!reply) return reply.error();
  if (!reply->is_error()) return {};
  return Error{
      fmt::format("{}: CLIENT SETNAME {} was refused: {}", address().text(), client_name_, reply->text)};
}

void LiveConnection::drop() {
  connection_.reset();
  queued_database_.reset();
  transaction_.abort();
}

// This is the only place that checks whether the connection is still open. After a second check, a command
// that belongs to a transaction could be sent on a new connection, outside the transaction.
std::optional<ReplyValue> LiveConnection::withhold(std::span<const std::string> args) {
  was_closed_ = connection_ && !connection_->check();
  if (was_closed_) drop();
  auto withheld = transaction_.admit(args);
  if (!withheld) return std::nullopt;
  if (withheld->ends) {
    queued_database_.reset();
    if (connection_ && !connection_->discard_transaction()) drop();
  }
  return std::move(withheld->reply);
}

std::optional<LiveConnection::Failure> LiveConnection::connect_if_needed() {
  if (connection_) return std::nullopt;
  if (const auto made = connect(); !made) {
    drop();
    return Failure{made.error().message, false};
  }
  has_reconnected_ = was_closed_;
  return std::nullopt;
}

std::optional<LiveConnection::Failure> LiveConnection::call(std::span<const std::string> args,
                                                            ReplyValue& reply) {
  if (auto failure = connect_if_needed()) return failure;
  auto got = connection_->call(args);
  if (!got) {
    drop();
    return Failure{got.error().message, true};
  }
  reply = std::move(*got);
  if (reply.is_error() && transaction_.has_just_opened()) transaction_.abort();
  record_session_state(args, reply);
  return std::nullopt;
}

std::optional<LiveConnection::Failure> LiveConnection::send_channel_command(std::span<const std::string> args,
                                                                            const MessageSink& show) {
  if (auto failure = connect_if_needed()) return failure;
  const auto listens = client::send_channel_command(*connection_, args, show);
  if (listens && !*listens) return std::nullopt;
  const auto ended = listens ? listen(*connection_, show) : Result<void>(listens.error());
  drop();
  return Failure{ended ? "interrupted" : ended.error().message, true};
}

void LiveConnection::record_session_state(std::span<const std::string> args, const ReplyValue& reply) {
  ConnectionOptions& options = session_.connection;
  if (equals_ignore_case(args[0], "exec") || equals_ignore_case(args[0], "discard")) {
    if (!reply.elements.empty()) options.database = next_database();
    queued_database_.reset();
  }
  if (reply.is_error()) return;
  if (equals_ignore_case(args[0], "auth") && (args.size() == 2 || args.size() == 3)) {
    options.credentials =
        Credentials{.user = args.size() == 3 ? args[1] : "default", .password = args.back()};
  } else if (equals_ignore_case(args[0], "hello") && args.size() > 1) {
    options.version = args[1] == "3" ? RespVersion::k3 : RespVersion::k2;
    for (std::size_t i = 2; i < args.size(); ++i) {
      if (equals_ignore_case(args[i], "auth") && i + 2 < args.size()) {
        options.credentials = Credentials{.user = args[i + 1], .password = args[i + 2]};
        i += 2;
      } else if (equals_ignore_case(args[i], "setname") && i + 1 < args.size()) {
        client_name_ = args[++i];
      }
    }
  } else if (equals_ignore_case(args[0], "client") && args.size() == 3 &&
             equals_ignore_case(args[1], "setname")) {
    client_name_ = args[2];
  } else if (equals_ignore_case(args[0], "select") && args.size() == 2) {
    const auto number = static_cast<std::uint32_t>(parse_uint64(args[1]).value_or(0));
    if (reply.text == "QUEUED") {
      queued_database_ = number;
    } else {
      options.database = number;
    }
  } else if (equals_ignore_case(args[0], "shutdown")) {
    drop();
  } else if (equals_ignore_case(args[0], "reset") && args.size() == 1) {
    options.version = initial_options_.version;
    options.credentials = initial_options_.credentials;
    options.database = initial_options_.database;
    client_name_.clear();
    drop();  // The next connection starts with the original options.
  }
}

}  // namespace ringhold::client
