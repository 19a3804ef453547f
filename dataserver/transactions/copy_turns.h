// CopyTurns is a semaphore that limits how many transactions hold copies of other shards' keys at a time.
// Waiting transactions are served in order of arrival.
#pragma once

#include <deque>
#include <functional>
#include <memory>

#include "common/base/guard.h"
#include "common/reactor/world.h"

namespace ringhold {

class CopyTurns {
 public:
  struct GiveBack {
    void operator()(CopyTurns* turns) const { turns->give_back(); }
  };
  // Permission to hold copies. Destroying the Turn returns the permission. A Turn must not outlive its
  // CopyTurns.
  using Turn = std::unique_ptr<CopyTurns, GiveBack>;

  CopyTurns(Scheduler& scheduler, std::size_t turns) : scheduler_(scheduler), free_(turns) {}

  // Passes a permission to `take` as soon as one is free, possibly before this function returns.
  void request(std::function<void(Turn)> take) {
    waiting_.push_back(std::move(take));
    if (waiting_.size() == 1) serve();
  }
  // Returns a permission to hold copies, or null if none is free.
  Turn try_take() {
    if (free_ == 0 || !waiting_.empty()) return nullptr;
    --free_;
    return Turn(this);
  }

 private:
  void serve() {
    while (free_ > 0 && !waiting_.empty()) {
      const std::function<void(Turn)> take = std::move(waiting_.front());
      waiting_.pop_front();
      --free_;
      take(Turn(this));
    }
  }
  void give_back() {
    ++free_;
    if (!waiting_.empty()) scheduler_.defer(guard_.wrap([this] { serve(); }));
  }

  Scheduler& scheduler_;
  std::size_t free_;
  std::deque<std::function<void(Turn)>> waiting_;
  Guard guard_;
};

}  // namespace ringhold
