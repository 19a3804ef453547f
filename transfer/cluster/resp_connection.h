// RespConnection: a RESP2 connection to Ringhold or Redis, for use from a task (see tasks.h).
//
// An error reply such as -ERR is returned as a normal reply. If a function returns an Error, the connection
// is no longer usable.
#pragma once

#include <chrono>
#include <initializer_list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "common/reactor/network.h"
#include "common/resp/error_kinds.h"
#include "transfer/base/tasks.h"

namespace ringhold::transfer {

using Words = std::span<const std::string_view>;

struct Endpoint {
  Address address;
  std::string user;  // Empty for the default user.
  std::optional<std::string> password;
};

class RespConnection final : private StreamHandler {
 public:
  // Connects and authenticates. Errors name the address, and never contain the password.
  static Result<std::unique_ptr<RespConnection>> open(Tasks& tasks, Network& network,
                                                      const Endpoint& endpoint);

  void send(Words words);
  void send(std::initializer_list<std::string_view> words) { send(Words(words.begin(), words.size())); }
  // Waits for the next reply. Fails if no byte is received or sent for `silence_max`.
  Result<ReplyValue> receive(std::chrono::microseconds silence_max);
  // True if receive() would return without waiting.
  bool can_receive();

  // Gives access to raw bytes that are not replies, such as the data after PSYNC. The caller consumes
  // stream().input(), and calls wait_for_input() for more.
  Stream& stream() { return *stream_; }
  Result<void> wait_for_input(std::size_t bytes, std::chrono::microseconds silence_max);
  bool is_closed() const { return close_reason_.has_value(); }

 private:
  RespConnection(Tasks& tasks, Address address) : tasks_(tasks), address_(std::move(address)) {}

  void on_connected() override;
  void on_input() override { tasks_.wake(); }
  void on_drained() override { tasks_.wake(); }
  void on_closed(const Error& why) override;
  Result<void> authenticate(const Endpoint& endpoint);
  Result<void> wait_until(const Tasks::Condition& condition, std::chrono::microseconds silence_max);

  Tasks& tasks_;
  Address address_;
  std::unique_ptr<Stream> stream_;
  bool is_connected_ = false;
  std::optional<Error> close_reason_;
  ReplyParser parser_;
  ReplyParser::Status parser_status_ = ReplyParser::Status::kNeedMore;
};

}  // namespace ringhold::transfer
