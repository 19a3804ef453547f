// CopyTurns: lets only so many transactions hold copies at a time; the others wait in their order.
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
  // It ends when it is destroyed, which must be before the CopyTurns are.
  using Turn = std::unique_ptr<CopyTurns, GiveBack>;

  CopyTurns(Scheduler& scheduler, std::size_t turns) : scheduler_(scheduler), free_(turns) {}

  // Calls `take`, perhaps at once.
  void request(std::function<void(Turn)> take) {
    waiting_.push_back(std::move(take));
    if (waiting_.size() == 1) serve();
  }
  // Null if none is free.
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
