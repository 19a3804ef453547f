#include "dataserver/scripts/long_work.h"

#include <utility>

#include "common/base/check.h"
#include "common/base/limits.h"

namespace ringhold {

LongWork::LongWork(const World& world) : world_(world) {}

LongWork::~LongWork() = default;

bool LongWork::run(std::function<void()> work, std::function<void()> done) {
  INVARIANT(!is_busy());
  if (fiber_ == nullptr) fiber_ = std::make_unique<Fiber>(limits::kScriptStackBytes);
  begin_slice();
  time_limit_.begin_work();
  if (fiber_->run(std::move(work))) return true;
  begun_ = world_.clock.turn_time();
  done_ = std::move(done);
  go_on_later();
  return false;
}

void LongWork::pause() {
  if (fiber_ != nullptr && fiber_->is_inside()) fiber_->pause();
}

void LongWork::sleep() {
  is_asleep_ = true;
  fiber_->pause();
}

void LongWork::wake() {
  if (std::exchange(is_asleep_, false)) go_on_later();
}

void LongWork::when_idle(std::function<void()> task) {
  if (!is_busy()) return task();
  time_limit_.record_waiting(DatabaseSet::all());
  when_idle_.push_back(std::move(task));
}

// Until it is long, proxies hold commands back, and those of neighbours may be behind others that wait.
bool LongWork::is_long() const {
  return begun_ && (world_.clock.turn_time() - *begun_ >= patience_ ||
                    (time_limit_.applies() && world_.clock.turn_time() - *begun_ >= time_limit_.limit()));
}

bool LongWork::hold_up(Database database) {
  time_limit_.record_waiting(DatabaseSet(std::uint64_t{1} << database.number));
  return !refuses(database);
}

void LongWork::report_waits(WaitReport& waits) const {
  if (!begun_) return;
  waits.add(WaitName("script"), *begun_, "a script is running, and commands on keys {}",
            is_long() ? "are refused" : "wait for it");
}

void LongWork::go_on_later() {
  if (is_asleep_) return;
  world_.scheduler.post([this, life = guard_.watch()] {
    if (life.expired()) return;
    begin_slice();
    if (!fiber_->resume()) return go_on_later();
    begun_.reset();
    std::exchange(done_, nullptr)();
    if (life.expired()) return;
    if (on_idle) on_idle();
    for (const auto& task : std::exchange(when_idle_, {})) {
      if (!life.expired()) when_idle(task);
    }
  });
}

}  // namespace ringhold
