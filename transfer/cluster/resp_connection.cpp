#include "transfer/cluster/resp_connection.h"

#include <fmt/format.h>

#include <utility>

#include "common/resp/reply_writer.h"
#include "transfer/base/limits.h"

namespace ringhold::transfer {

Result<std::unique_ptr<RespConnection>> RespConnection::open(Tasks& tasks, Network& network,
                                                             const Endpoint& endpoint) {
  std::unique_ptr<RespConnection> self(new RespConnection(tasks, endpoint.address));
  StreamHandler& handler = *self;
  self->stream_ = network.connect(endpoint.address, Protocol::kRedis, handler);
  tasks.wait([&self] { return self->is_connected_ || self->is_closed(); });
  if (self->is_closed())
    return Error{
        fmt::format("cannot connect to {}: {}", endpoint.address.text(), self->close_reason_->message)};
  if (Result<void> known = self->authenticate(endpoint); !known) return known.error();
  return self;
}

Result<void> RespConnection::authenticate(const Endpoint& endpoint) {
  if (!endpoint.password) return {};
  endpoint.user.empty() ? send({"AUTH", *endpoint.password})
                        : send({"AUTH", endpoint.user, *endpoint.password});
  const Result<ReplyValue> reply = receive(limits::kReplySilenceMax);
  if (!reply) return reply.error();
  if (!reply->is_error()) return {};
  // A server that does not know AUTH quotes the arguments in its error, which would reveal the password.
  const bool is_safe =
      endpoint.password->empty() || reply->text.find(*endpoint.password) == std::string::npos;
  return Error{
      fmt::format("{} has refused the password{}", address_.text(), is_safe ? ": " + reply->text : "")};
}

void RespConnection::on_connected() {
  is_connected_ = true;
  tasks_.wake();
}

void RespConnection::on_closed(const Error& why) {
  close_reason_ = why;
  tasks_.wake();
}

void RespConnection::send(Words words) {
  if (is_closed()) return;
  ReplyWriter out(stream_->output(), RespVersion::k2);
  out.array(words.size());
  for (const std::string_view word : words) out.bulk(word);
  stream_->flush();
}

bool RespConnection::can_receive() {
  if (parser_status_ == ReplyParser::Status::kNeedMore && !stream_->input().empty())
    parser_status_ = parser_.next(stream_->input().view());
  return parser_status_ != ReplyParser::Status::kNeedMore || is_closed();
}

Result<void> RespConnection::wait_until(const Tasks::Condition& condition,
                                        std::chrono::microseconds silence_max) {
  const auto activity = [this] { return std::pair(stream_->input().size(), stream_->unsent()); };
  for (auto seen = activity(); !tasks_.wait_for(condition, silence_max);) {
    // This process may have been suspended while the reply arrived. Let the loop read the socket before
    // reporting a timeout.
    tasks_.yield();
    if (const auto now = activity(); condition() || std::exchange(seen, now) != now) continue;
    return Error{fmt::format("{} has not answered for {} s", address_.text(),
                             std::chrono::duration_cast<std::chrono::seconds>(silence_max).count())};
  }
  return {};
}

Result<ReplyValue> RespConnection::receive(std::chrono::microseconds silence_max) {
  if (Result<void> came = wait_until([this] { return can_receive(); }, silence_max); !came)
    return came.error();
  if (parser_status_ == ReplyParser::Status::kError)
    return Error{fmt::format("{} does not speak RESP: {}", address_.text(), parser_.error())};
  if (parser_status_ == ReplyParser::Status::kNeedMore)
    return Error{fmt::format("the connection to {} was lost: {}", address_.text(), close_reason_->message)};
  parser_status_ = ReplyParser::Status::kNeedMore;
  Result<ReplyValue> reply = decode_reply(stream_->input().view().substr(0, parser_.consumed()));
  stream_->input().consume(parser_.consumed());
  return reply;
}

Result<void> RespConnection::wait_for_input(std::size_t bytes, std::chrono::microseconds silence_max) {
  const auto has_them = [this, bytes] { return stream_->input().size() >= bytes; };
  if (Result<void> came = wait_until([&] { return has_them() || is_closed(); }, silence_max); !came)
    return came;
  if (has_them()) return {};
  return Error{fmt::format("the connection to {} was lost: {}", address_.text(), close_reason_->message)};
}

}  // namespace ringhold::transfer
