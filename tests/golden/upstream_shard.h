// ScriptedShard: a shard of one server in the simulated network. It prints the commands that it receives, and
// answers only when a script of tests/golden/upstream says so.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "cluster/peer/command_reader.h"
#include "tests/sim/world/sim_world.h"

namespace ringhold::golden {

// The output of a script.
struct Transcript {
  std::vector<std::string> lines;
  std::map<std::uint64_t, char> sessions;  // a letter for each random session of a stamp
};

class ScriptedShard final : private AcceptHandler, private StreamHandler {
 public:
  // Term 0 makes it a cache. Call all functions on `loop`.
  ScriptedShard(sim::SimLoop& loop, Shard shard, std::uint64_t term, ReleaseLevel level, Transcript& out)
      : loop_(loop), shard_(std::move(shard)), term_(term), level_(level), out_(out) {}

  void start();
  void stop();
  void break_link();
  void begin_term();
  // Answers the command that it has received as that number; 0: all unanswered ones.
  void answer(std::uint64_t number, ReplyStatus status, std::string_view reply);
  template <typename Message>
  void send(const Message& message) {
    if (stream_ == nullptr) return;
    write_message(stream_->output(), message);
    stream_->flush();
  }

 private:
  void on_accept(std::unique_ptr<Stream> stream) override;
  void on_input() override;
  void on_closed(const Error& /*why*/) override { unanswered_.clear(); }
  void on_frame(PeerMessage type, std::string_view whole);
  void print(const PeerCommand& command);
  LeaderMessage leadership() const { return {term_, term_ == 0 ? "" : shard_.replicas.front().text()}; }

  sim::SimLoop& loop_;
  Shard shard_;
  std::uint64_t term_;
  ReleaseLevel level_;
  Transcript& out_;
  std::unique_ptr<Listener> listener_;
  std::unique_ptr<Stream> stream_;
  std::uint64_t received_ = 0;
  std::map<std::uint64_t, std::uint64_t> unanswered_;  // from the number on the link to that in the script
};

}  // namespace ringhold::golden
