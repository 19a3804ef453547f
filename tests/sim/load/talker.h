// Talker: a client on one connection that does one thing after the other: it asks, hears all replies, rests,
// and asks again. When its connection is lost it opens another one.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "common/reactor/stream.h"
#include "common/resp/reply_parser.h"
#include "tests/sim/world/random.h"
#include "tests/sim/world/sim_loop.h"

namespace ringhold::sim {

class Talker : private StreamHandler {
 public:
  using Command = std::vector<std::string>;
  using Replies = std::vector<ReplyValue>;

  Talker(SimLoop& loop, Address front, std::uint64_t seed);
  ~Talker() override = default;
  Talker(const Talker&) = delete;
  Talker& operator=(const Talker&) = delete;

 protected:
  // Connected, and with nothing to wait for.
  virtual void go_on() = 0;
  // A new connection, before anything else.
  virtual void on_open() { rest(); }
  // The connection is lost; what was asked may still be executed.
  virtual void on_lost() {}
  // A reply that nobody has asked for, or a message of RESP3.
  virtual void on_push(const ReplyValue& /*message*/) {}
  // Each reply as it comes, in its place between messages.
  virtual void on_reply(std::size_t /*index*/, const ReplyValue& /*reply*/) {}
  // What came is no RESP.
  virtual void on_nonsense(const std::string& /*why*/) {}

  // In one write. `then` hears all replies, unless the connection is lost before.
  void ask(const std::vector<Command>& commands, std::function<void(const Replies&)> then);
  // The same in a few writes, some milliseconds apart: later commands find earlier ones in flight.
  void ask_in_parts(const std::vector<Command>& commands, std::function<void(const Replies&)> then);
  // When the last command was written.
  MonoTime sent_at() const { return sent_at_; }
  // Whether all replies have come, though `then` may not have heard them yet.
  bool is_answered() const { return then_ == nullptr || replies_.size() >= expected_; }
  void rest(std::int64_t us_min = 200, std::int64_t us_max = 20000);
  // After an error the connection may be in the middle of something.
  void give_up();
  // Gives up the connection, and opens the next one there.
  void move_to(const Address& front);

  const Address& front() const { return front_; }
  SimRng& rng() { return rng_; }
  SimLoop& loop() { return loop_; }
  MonoTime now() const { return loop_.turn_time(); }

 private:
  void on_connected() override { on_open(); }
  void on_closed(const Error& /*why*/) override { leave(); }
  void on_input() override;
  void leave();
  void wake();
  void write(std::span<const Command> commands);
  void write_part();

  SimLoop& loop_;
  Address front_;
  SimRng rng_;
  std::unique_ptr<Timer> timer_;
  std::unique_ptr<Stream> stream_;
  ReplyParser parser_;
  bool is_open_ = false;
  std::size_t expected_ = 0;
  std::vector<Command> unsent_;
  std::unique_ptr<Timer> part_timer_;
  MonoTime sent_at_{};
  Replies replies_;
  std::function<void(const Replies&)> then_;
};

}  // namespace ringhold::sim
