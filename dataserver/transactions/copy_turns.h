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
  // The deleter of a Turn. It returns the permission to its CopyTurns.
  struct ReleasePermit {
    void operator()(CopyTurns* turns) const { turns->release_permit(); }
  };
  // Permission to hold copies. Destroying the Turn returns the permission. A Turn must not outlive its
  // CopyTurns.
  using Turn = std::unique_ptr<CopyTurns, ReleasePermit>;

  CopyTurns(Scheduler& scheduler, std::size_t turns) : scheduler_(scheduler), free_permits_(turns) {}

  // Passes a permission to `take` as soon as one is free, possibly before this function returns.
  void request(std::function<void(Turn)> take) {
    waiting_.push_back(std::move(take));
    if (waiting_.size() == 1) serve_waiters();
  }
  // Returns a permission to hold copies, or null if none is free.
  Turn try_take() {
    if (free_permits_ == 0 || !waiting_.empty()) return nullptr;
    --free_permits_;
    return Turn(this);
  }

 private:
  void serve_waiters() {
    while (free_permits_ > 0 && !waiting_.empty()) {
      const std::function<void(Turn)> take = std::move(waiting_.front());
      waiting_.pop_front();
      --free_permits_;
      take(Turn(this));
    }
  }
  void release_permit() {
    ++free_permits_;
    if (!waiting_.empty()) scheduler_.defer(guard_.wrap([this] { serve_waiters(); }));
  }

  Scheduler& scheduler_;
  std::size_t free_permits_;
  // The callbacks that wait for a permission, oldest first.
  std::deque<std::function<void(Turn)>> waiting_;
  Guard guard_;
};

}  // namespace ringhold
