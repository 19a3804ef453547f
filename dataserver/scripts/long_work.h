// LongWork: work on the keys that may take long, as scripts do. Others have their turn in between:
// heartbeats, pings, SCRIPT KILL. But nobody else touches the keys until it has ended: see Backpressure.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "common/base/guard.h"
#include "common/base/limits.h"
#include "common/fiber/fiber.h"
#include "common/reactor/wait_report.h"
#include "common/reactor/world.h"
#include "dataserver/scripts/tenant_time_limit.h"

namespace ringhold {

class LongWork {
 public:
  explicit LongWork(const World& world);
  ~LongWork();

  // Begins `work`; true: it has ended. Else it goes on in later turns, and `done` follows one of them.
  // Precondition: !is_busy().
  bool run(std::function<void()> work, std::function<void()> done);
  // Within `work`: others have their turn. Else it does nothing.
  void pause();
  // Within `work`: others have their turn until wake() is called.
  void sleep();
  // Does nothing unless the work sleeps.
  void wake();
  // Within `work`: whether it has run for limits::kScriptSliceTime since others had their turn. Cheap.
  bool is_slice_over() const { return world_.clock.tick() >= slice_ends_; }
  std::function<void()> on_idle;  // it is not busy any more
  // At once, or as soon as it is not busy any more.
  void when_idle(std::function<void()> task);
  // It has paused.
  bool is_busy() const { return begun_.has_value(); }
  bool is_busy_for(std::chrono::milliseconds time) const {
    return begun_ && world_.clock.turn_time() - *begun_ >= time;
  }
  // For so long that commands are refused instead of waiting.
  bool is_long() const;
  // The same for commands in one database. A tenant's neighbours go on waiting, since its script is about to
  // be ended for them.
  bool refuses(Database database) const {
    return is_long() && !(time_limit_.is_neighbour(database) && time_limit_.limit() <= patience_);
  }
  // A command cannot pass the work. True if it is to wait; else it is refused.
  bool hold_up(Database database);
  TenantTimeLimit& time_limit() { return time_limit_; }
  void report_waits(WaitReport& waits) const;
  std::chrono::milliseconds patience() const { return patience_; }
  void set_patience(std::chrono::milliseconds patience) { patience_ = patience; }

 private:
  void begin_slice() { slice_ends_ = world_.clock.tick() + limits::kScriptSliceTime; }
  void go_on_later();

  World world_;
  std::unique_ptr<Fiber> fiber_;  // null: nothing has been run yet
  std::chrono::milliseconds patience_ = limits::kScriptPatience;
  TenantTimeLimit time_limit_{world_.clock};
  std::function<void()> done_;
  std::vector<std::function<void()>> when_idle_;
  std::optional<MonoTime> begun_;
  bool is_asleep_ = false;
  MonoTime slice_ends_;  // by Clock::tick
  Guard guard_;
};

}  // namespace ringhold
