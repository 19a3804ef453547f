// GracefulStop: ends a server in an orderly way after SIGTERM or SIGINT, within a time limit.
//
// The first signal, or request(), calls `stop`, which calls back when everything is finished; then the loop
// stops and the process exits with 0. If there is no progress within the limit, or SIGINT arrives meanwhile
// (a second Ctrl-C), the process exits at once with 1. Further SIGTERMs are ignored. Meanwhile systemd is
// asked for more time.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>

#include "common/loop/loop.h"
#include "common/loop/signals.h"

namespace ringhold {

class GracefulStop {
 public:
  using Done = std::function<void()>;

  struct Options {
    std::chrono::milliseconds limit;
    // Returns a number that changes while stopping makes progress. If empty, the limit is for the whole stop.
    std::function<std::uint64_t()> progress = {};
  };
  GracefulStop(Loop& loop, std::function<void(Done)> stop, Options options);

  // Call it on the loop's thread. Further calls have no effect.
  void request();

 private:
  void on_signal(int signal);
  void look();

  Loop& loop_;
  std::function<void(Done)> stop_;
  Options options_;
  std::uint64_t progress_ = 0;  // at `progress_at_`
  MonoTime progress_at_{};
  std::unique_ptr<Timer> timer_;
  SignalWatch signals_;
  bool requested_ = false;
};

}  // namespace ringhold
