// Caller: one connection that sends Calls, each with the commands around it, and gives each its reply.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/everything/oracle.h"
#include "tests/sim/load/talker.h"

namespace ringhold::sim {

class Caller final : public Talker {
 public:
  struct Handler {
    std::function<void()> on_idle;  // connected, and with nothing to wait for
    Oracle::Complain complain;
  };
  // None: the connection was lost.
  using Done = std::function<void(std::optional<Replies> replies)>;

  Caller(SimLoop& loop, const Address& front, std::string name, Handler handler);

  bool is_ready() const { return is_ready_ && done_ == nullptr; }
  // Sends them in one write. `done` gets one reply for each. Precondition: is_ready().
  void send(const std::vector<Call>& calls, Done done);
  // Sends it, and closes the connection a moment later.
  void part_with(const Call& call);
  void rest_for(std::int64_t us_max) { rest(1, us_max); }
  // Whether a new connection speaks the same version of RESP. A kept reply is in that of the first attempt.
  void keep_protocol(bool keeps) { keeps_protocol_ = keeps; }

  Oracle::Connection& connection() { return connection_; }
  // The group in which it watches keys; null: none.
  const KeyGroup* watched() const { return watched_ ? &*watched_ : nullptr; }
  // Whether a shard may have executed the last calls without their stamps.
  bool was_stamp_refused() const { return was_stamp_refused_; }

 private:
  void on_open() override;
  void go_on() override;
  void on_lost() override;
  void on_nonsense(const std::string& why) override;
  void add(const Call& call, std::vector<Command>& commands, std::vector<std::size_t>& places);
  void check_frames(const std::vector<Command>& commands, const Replies& replies);

  Handler handler_;
  Oracle::Connection connection_;
  bool is_ready_ = false;
  bool is_parting_ = false;
  bool keeps_protocol_ = false;
  bool was_stamp_refused_ = false;
  Database database_;
  std::optional<KeyGroup> watched_;
  Done done_;
};

}  // namespace ringhold::sim
