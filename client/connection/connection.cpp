#include "client/connection/connection.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/resp/error_kinds.h"

namespace ringhold::client {

Result<std::unique_ptr<Connection>> Connection::open(const TlsContextPtr& context,
                                                     const ConnectionOptions& options) {
  auto transport = TlsConnection::connect(context, {.address = options.address,
                                                    .timeout = options.timeout,
                                                    .interrupt = options.interrupt,
                                                    .server_name = options.server_name});
  if (!transport) return transport.error();
  std::unique_ptr<Connection> connection(new Connection(std::move(*transport), options));
  if (const auto greeted = connection->negotiate_and_log_in(); !greeted) return greeted.error();
  if (const auto selected = connection->select(); !selected) return selected.error();
  return connection;
}

Result<void> Connection::negotiate_and_log_in() {
  std::vector<std::string> command;
  if (options_.version == RespVersion::k3) command = {"HELLO", "3"};
  if (options_.credentials) {
    command.emplace_back("AUTH");
    // Servers before Redis 6 do not accept a user name in AUTH, but HELLO always requires one.
    if (options_.version == RespVersion::k3 || options_.credentials->user != "default") {
      command.push_back(options_.credentials->user);
    }
    command.push_back(options_.credentials->password);
  }
  if (command.empty()) return {};
  const auto reply = call(command);
  if (!reply) return reply.error();
  if (!reply->is_error()) return {};
  if (!options_.credentials && has_code(*reply, "NOAUTH")) {
    return make_error("the server wants a password: give --user, or --password-file");
  }
  return make_error(reply->text);
}

Result<void> Connection::select() {
  if (options_.database == 0) return {};
  const std::string database = std::to_string(options_.database);
  const auto reply = call(std::vector<std::string>{"SELECT", database});
  if (!reply) return reply.error();
  if (reply->is_error()) return make_error("SELECT " + database + " was refused: " + reply->text);
  return {};
}

Result<ReplyValue> Connection::call(std::span<const std::string> args) {
  queue(args);
  if (const auto flushed = flush(); !flushed) return flushed.error();
  return receive();
}

void Connection::queue(std::span<const std::string> args) {
  if (!args.empty() && equals_ignore_case(args[0], "shutdown")) last_shutdown_number_ = commands_queued_;
  ++commands_queued_;
  write(args);
}

Result<void> Connection::send(std::span<const std::string> args) {
  write(args);
  return flush();
}

void Connection::write(std::span<const std::string> args) {
  // A request has the same encoding as a reply that is an array of bulk strings, so ReplyWriter can write it.
  ReplyWriter writer(unsent_, RespVersion::k2);
  writer.array(args.size());
  for (const std::string& arg : args) writer.bulk(arg);
}

Result<void> Connection::flush() {
  // Send in pieces, so that a large value is not copied twice more, and so that the timeout applies to each
  // piece.
  constexpr std::size_t kPieceBytes = 256 * limits::kKiB;
  Result<void> sent;
  while (sent.ok() && !unsent_.empty()) {
    const std::string_view piece = unsent_.view().substr(0, kPieceBytes);
    sent = transport_->send(piece, wait_deadline());
    unsent_.consume(piece.size());
  }
  unsent_.clear();
  unsent_.release_if_empty();
  return sent;
}

Result<ReplyValue> Connection::receive() {
  while (true) {
    auto reply = receive_any();
    if (!reply || reply->kind != ReplyValue::Kind::kPush) {
      ++replies_received_;
      return reply;
    }
  }
}

Result<ReplyValue> Connection::receive_any() {
  ByteBuffer& input = transport_->input();
  while (true) {
    const auto status = parser_.next(input.view());
    if (status == ReplyParser::Status::kError) {
      return make_error(fmt::format("what came is no reply: {}", parser_.error()));
    }
    if (status == ReplyParser::Status::kNeedMore) {
      const auto received = transport_->receive(wait_deadline());
      if (!received && is_closed_by_shutdown())
        return ReplyValue{.kind = ReplyValue::Kind::kSimple, .text = "OK"};
      if (!received) return received.error();
      continue;
    }
    auto reply = decode_reply(input.view().substr(0, parser_.consumed()));
    input.consume(parser_.consumed());
    // Free a large buffer, so that one large reply does not hold its memory for the life of the connection.
    if (input.capacity() > limits::kMiB) input.release_if_empty();
    return reply;
  }
}

bool Connection::is_closed_by_shutdown() const {
  return last_shutdown_number_ == replies_received_ && transport_->was_closed_cleanly();
}

Result<void> Connection::discard_transaction() {
  auto reply = call(std::vector<std::string>{"DISCARD"});
  if (reply && reply->is_error()) reply = call(std::vector<std::string>{"UNWATCH"});
  return reply ? Result<void>() : reply.error();
}

bool Connection::check() {
  return transport_->read_available().ok();
}

Deadline Connection::wait_deadline() const {
  const Deadline silence = deadline_after(options_.timeout);
  if (!silence || !deadline_) return silence ? silence : deadline_;
  return std::min(silence, deadline_);
}

Error Connection::make_error(std::string_view what) const {
  return Error{fmt::format("{}: {}", options_.address.text(), what)};
}

}  // namespace ringhold::client
