// WaitCommand carries out one WAIT. It asks every shard how many of its followers have everything that has
// been written there so far, and reports the smallest answer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/upstream/client_pipeline.h"

namespace ringhold {

class WaitCommand final : private ReplySink {
 public:
  // `done` is called once, possibly from within start() or end(). It must not destroy this object directly.
  using Done = std::function<void(std::uint64_t copies)>;
  WaitCommand(Router& router, std::uint64_t client, Done done)
      : router_(router), pipeline_(router, client), done_(std::move(done)) {}

  // Each shard answers when `wanted` of its followers have the writes. Without a topology, the result is 0
  // immediately.
  void start(std::uint64_t wanted);
  // Asks the shards to answer immediately with their current number.
  void end();

 private:
  void ask_all_shards();
  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;

  Router& router_;
  ClientPipeline pipeline_;
  Done done_;
  std::uint64_t followers_wanted_ = 0;
  bool is_ending_ = false;
  std::vector<std::string> asked_shards_;  // The shard of each request, indexed by the request's tag minus 1.
  std::uint64_t answer_count_ = 0;
  std::uint64_t fewest_followers_ = UINT64_MAX;
};

}  // namespace ringhold
