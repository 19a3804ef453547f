// RespConnection: one connection to a Ringhold or a Redis, in RESP2, for code in a task (tasks.h).
//
// A reply that says -ERR is a reply. An error result means that the connection is of no more use.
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
  std::string user;  // empty: the default user
  std::optional<std::string> password;
};

class RespConnection final : private StreamHandler {
 public:
  // Connects and authenticates. Errors name the address, and never have the password.
  static Result<std::unique_ptr<RespConnection>> open(Tasks& tasks, Network& network,
                                                      const Endpoint& endpoint);

  void send(Words words);
  void send(std::initializer_list<std::string_view> words) { send(Words(words.begin(), words.size())); }
  // Fails if no byte comes for `silence_max`, nor leaves.
  Result<ReplyValue> receive(std::chrono::microseconds silence_max);
  // Whether receive() would not wait.
  bool can_receive();

  // For bytes that are no replies, as after PSYNC: the task consumes input(), and waits for more.
  Stream& stream() { return *stream_; }
  Result<void> wait_for_input(std::size_t bytes, std::chrono::microseconds silence_max);
  bool is_closed() const { return closed_.has_value(); }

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
  std::optional<Error> closed_;
  ReplyParser parser_;
  ReplyParser::Status status_ = ReplyParser::Status::kNeedMore;
};

}  // namespace ringhold::transfer
