#include "dataserver/housekeeping.h"

#include <chrono>
#include <utility>

#include "common/base/limits.h"
#include "common/reactor/beat.h"

namespace ringhold {

namespace {

// Commands and changes of keys from one tick to the next that count as load: 1,000 a second.
constexpr std::uint64_t kLoadMin = 100;
// Under load, a backlog of up to two sets of moved slots is freed one slice at a time, with longer pauses.
const std::uint64_t kGentleFreeBytesMax = 2 * limits::kMoveBytesMax;
constexpr auto kGentleFreePause = std::chrono::milliseconds(8);

}  // namespace

Housekeeping::Housekeeping(Node& node)
    : node_(node),
      tick_timer_(node.world.scheduler.make_timer([this] { tick(); })),
      expiry_timer_(node.world.scheduler.make_timer([this] { expire(); })),
      free_timer_(node.world.scheduler.make_timer([this] { free_memory(); })),
      backup_timer_(node.world.scheduler.make_timer([this] { back_up(); })) {}

void Housekeeping::start() {
  tick_timer_->start(until_beat(node_.world.clock.turn_time(), limits::kHousekeepingInterval));
  if (node_.backup != nullptr && node_.options.backup_interval.count() > 0) {
    backup_timer_->start(node_.options.backup_interval);
  }
}

void Housekeeping::tick() {
  tick_timer_->start(until_beat(node_.world.clock.turn_time(), limits::kHousekeepingInterval));
  note_load();
  if (!expiry_timer_->active()) expire();
  if (!free_timer_->active()) free_memory();
  node_.stats.sample(node_.world.clock.turn_time(), node_.store.used_bytes());
  node_.audit.tick(node_.world.clock.turn_time());
  if (node_.replica != nullptr) node_.replica->tick();
  node_.watch_log_time();
  node_.mover.tick();
  if (node_.on_tick) node_.on_tick();
}

// A follower has no commands, only their changes.
void Housekeeping::note_load() {
  const std::uint64_t work = node_.stats.traffic().client_commands() + node_.store.changes();
  node_.is_under_load = work >= std::exchange(work_seen_, work) + kLoadMin;
}

void Housekeeping::back_up() {
  if (node_.backup->figures().changes_since > 0) node_.backup->start(BackupJob::Pace::kGentle, {});
  backup_timer_->start(node_.options.backup_interval);
}

void Housekeeping::expire() {
  if (node_.store.expire_slice(node_.reclaim_time(), limits::kExpirySliceKeys).more)
    expiry_timer_->start(limits::kExpiryPause);
}

bool Housekeeping::frees_gently() const {
  const bool is_short = node_.options.max_memory > 0 && node_.store.used_bytes() > node_.options.max_memory;
  return node_.is_under_load && !is_short && node_.store.freeing_bytes() <= kGentleFreeBytesMax;
}

void Housekeeping::free_memory() {
  const Clock& clock = node_.world.clock;
  const MonoTime started = clock.now();
  const bool is_gentle = frees_gently();
  const bool to_evict = node_.evict_slice();
  bool to_free = true;
  for (int i = 0; i < limits::kFreeSlicesPerTurn && to_free; ++i) {
    to_free = node_.store.free_slice(limits::kFreeSliceEntries);
    if (clock.now() - started >= limits::kFreeTimePerTurn || is_gentle) break;
  }
  if (to_evict || to_free) free_timer_->start(is_gentle ? kGentleFreePause : limits::kFreePause);
  node_.note_room();
}

}  // namespace ringhold
