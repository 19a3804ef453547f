#include "tests/sim/world/sim_loop.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/work_count.h"
#include "tests/sim/world/process.h"
#include "tests/sim/world/sim_stream.h"
#include "tests/sim/world/sim_timer.h"
#include "tests/sim/world/sim_world.h"

namespace ringhold::sim {

namespace {
// A turn that defers this often does not end.
constexpr std::size_t kDefersPerTurnMax = 100000;
// One in so many readings of the clock finds that so much time has passed.
constexpr std::uint64_t kSlowReading = 200;
constexpr std::chrono::microseconds kSlow = limits::kTurnTime;
// Where work takes time: the system calls of an event, and how far a loop may be ahead without waiting.
constexpr std::chrono::microseconds kEventTime{3};
constexpr std::chrono::microseconds kTimeAheadMax{100};
constexpr UnixMs kWallStartMs = 1700000000000;
}  // namespace

SimLoop::SimLoop(SimWorld& world, SimProcess& process, std::uint32_t number, const std::string& name)
    : sim_(world),
      process_(process),
      number_(number),
      name_(name),
      rng_(world.seed(), name + "/program"),
      chaos_(world.seed(), name + "/chaos"),
      slowness_(world.seed(), name + "/slowness"),
      network_(*this),
      disk_(*this, process.files()),
      turn_time_(process.local_time(world.now())),
      last_reading_(turn_time_) {}

World SimLoop::world() {
  return World{*this, rng_, *this, network_, disk_};
}

void SimLoop::end_life() {
  alive_ = false;
  to_flush_.clear();
  // What was deferred may own streams and timers; destroying them must not defer again into this list.
  const auto dropped = std::exchange(deferred_, {});
}

void SimLoop::charge_work() const {
  if (process_.slowdown == 0 || !in_turn_) return;
  const std::chrono::nanoseconds work(counted_work_ns - std::exchange(charged_work_ns_, counted_work_ns));
  process_.work_done += work;
  time_owed_ += work * static_cast<std::int64_t>(process_.slowdown);
  const auto whole = std::chrono::floor<std::chrono::microseconds>(time_owed_);
  last_reading_ += whole;
  time_owed_ -= whole;
}

MonoTime SimLoop::now() const {
  charge_work();
  // Now and then something has taken long, and the turn is over (TurnShare). The clock of a busy loop must
  // not run away from the others', though.
  const bool is_slow = process_.slowdown == 0 && slowness_.one_in(kSlowReading) &&
                       last_reading_ - process_.local_time(sim_.now()) < kSlow;
  last_reading_ += is_slow ? kSlow : std::chrono::microseconds(1);
  return last_reading_;
}

// Goes on with what has taken long.
MonoTime SimLoop::tick() const {
  charge_work();
  const auto at = std::chrono::duration_cast<std::chrono::milliseconds>(last_reading_.time_since_epoch());
  return MonoTime(at - at % 4);
}

UnixMs true_wall_ms(MonoTime time) {
  return kWallStartMs + time.time_since_epoch().count() / 1000;
}

UnixMs SimLoop::wall_ms() const {
  return true_wall_ms(turn_time_) + process_.options().wall_skew_ms;
}

void SimLoop::run_turn(const std::function<void()>& callback) {
  INVARIANT(!in_turn_);
  in_turn_ = true;
  const MonoTime now = std::max(process_.local_time(sim_.now()), last_reading_);
  if (!turn_began_ && !is_wait_due_) turn_time_ = now;
  last_reading_ = now;
  charged_work_ns_ = counted_work_ns;
  SimLoop* const outer = sim_.enter_loop(this);
  callback();
  end_turn();
  sim_.enter_loop(outer);
  in_turn_ = false;
  if (process_.after_turn) process_.after_turn();
}

void SimLoop::begin_turn_early() {
  turn_time_ = last_reading_ = std::max(process_.local_time(sim_.now()), last_reading_);
  turn_began_ = true;
}

void SimLoop::end_turn() {
  std::size_t runs = 0;
  while (!deferred_.empty()) {
    const auto tasks = std::exchange(deferred_, {});
    for (const auto& task : tasks) task();
    runs += tasks.size();
    if (runs > kDefersPerTurnMax) {
      sim_.violation(name_ + ": a turn does not end: it keeps deferring");
      deferred_.clear();
    }
  }
  auto cost = std::exchange(blocked_, {});
  if (process_.slowdown > 0) return end_working_turn();
  if (process_.is_computing()) return;
  if (process_.cost_of_turn) cost += process_.cost_of_turn();
  if (cost.count() == 0) return send_output();
  process_.begin_computing();
  compute(sim_.now(), cost);
}

std::chrono::microseconds SimLoop::time_ahead() const {
  return last_reading_ - process_.local_time(sim_.now());
}

void SimLoop::end_working_turn() {
  charge_work();
  last_reading_ += kEventTime;
  if (is_wait_due_) return;
  if (time_ahead() < kTimeAheadMax) return send_output();
  is_wait_due_ = true;
  sim_.push(sim_.now(), this, [this] { wait_for_world(); });
}

void SimLoop::wait_for_world() {
  if (!alive_) return;
  // Another loop of its process is busy.
  if (process_.is_computing()) return process_.hold([this] { wait_for_world(); });
  is_wait_due_ = false;
  process_.begin_computing();
  compute(sim_.now(), std::max(time_ahead(), std::chrono::microseconds(0)));
}

// A stopped process neither gets on with its work nor says anything.
void SimLoop::compute(MonoTime began, std::chrono::microseconds left) {
  const auto step = std::min<std::chrono::microseconds>(left, limits::kBusyAfter);
  sim_.push(sim_.now() + step, this, [this, began, left, step] {
    if (process_.paused()) return compute(began, left);
    const auto took = process_.local_time(sim_.now()) - process_.local_time(began);
    if (left == step) {
      if (took >= limits::kBusyAfter) {
        busy_time_ += took;
        if (long_turn_hook_) run_turn(long_turn_hook_);
      }
      send_output();
      return process_.end_computing();
    }
    if (took <= limits::kBusyMax) {
      for (SimStream* stream : signalling_) stream->send_busy_signal();
    }
    compute(began, left - step);
  });
}

void SimLoop::send_output() {
  // Sending calls nobody back, but be safe against a list that changes.
  const auto streams = std::exchange(to_flush_, {});
  for (SimStream* stream : streams) stream->send_output();
}

void SimLoop::flush_later(SimStream& stream) {
  if (!alive_) return;
  to_flush_.push_back(&stream);
  // Outside of a turn (while a program is being built) an empty turn follows, which sends.
  if (!in_turn_) post([] {});
}

void SimLoop::forget(SimStream& stream) {
  std::erase(to_flush_, &stream);
  std::erase(signalling_, &stream);
}

void SimLoop::check_on_loop(const char* what) {
  const SimLoop* current = sim_.current_loop();
  if (current == nullptr || current == this || !alive_) return;
  // One program starts and ends from its control loop, while its other loops do not run.
  if (sim_.starting_or_ending()) return;
  sim_.violation(name_ + ": " + what + " was called from loop " + current->name());
}

std::unique_ptr<Timer> SimLoop::make_timer(std::function<void()> on_fire) {
  check_on_loop("make_timer");
  return std::make_unique<SimTimer>(*this, std::move(on_fire));
}

void SimLoop::defer(std::function<void()> task) {
  check_on_loop("defer");
  if (!alive_) return;
  deferred_.push_back(std::move(task));
  if (!in_turn_) post([] {});
}

void SimLoop::post(std::function<void()> task) {
  if (!alive_) return;
  // Tasks arrive in the order in which they were posted.
  last_post_ = std::max(last_post_, sim_.now() + std::chrono::microseconds(chaos_.between(1, 30)));
  sim_.push(last_post_, this, [this, shared = std::make_shared<std::function<void()>>(std::move(task))] {
    sim_.enter(*this, EventKind::kPost, 0, {}, [shared] { (*shared)(); });
  });
}

}  // namespace ringhold::sim
