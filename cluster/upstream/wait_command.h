// WaitCommand: carries out one WAIT. It asks every shard how many of its followers have everything that has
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
  // `done` is called once, perhaps within start() or end(); it outlives the call.
  using Done = std::function<void(std::uint64_t copies)>;
  WaitCommand(Router& router, std::uint64_t client, Done done)
      : router_(router), pipeline_(router, client), done_(std::move(done)) {}

  // The shards answer when `wanted` followers have it. Without a topology the answer is 0, at once.
  void start(std::uint64_t wanted);
  // Has the shards answer at once with the present number.
  void end();

 private:
  void ask_all_shards();
  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;

  Router& router_;
  ClientPipeline pipeline_;
  Done done_;
  std::uint64_t wanted_ = 0;
  bool is_ending_ = false;
  std::vector<std::string> asked_;  // the shard of each request, by its tag - 1
  std::uint64_t answers_ = 0;
  std::uint64_t least_ = UINT64_MAX;
};

}  // namespace ringhold
