#include "dataserver/shard/cache_shard.h"

#include <cstdlib>
#include <utility>

#include "common/base/check.h"
#include "common/base/log.h"
#include "dataserver/shard/limits.h"
#include "dataserver/store/keyspace/backup_walk.h"
#include "dataserver/store/memory/evictor.h"

namespace ringhold {

CacheShard::CacheShard(const World& world, const DataServerOptions& options)
    : LocalShard(world, options), started_at_(world.clock.wall_ms()) {
  if (!options.backup_file.empty())
    backups_ = std::make_unique<CacheBackups>(world, options, *this, identity_);
  placement_.topology().admit_first = [this](TopologyPtr first) { return identity_.admit(std::move(first)); };
}

bool CacheShard::follows() const {
  const TopologyPtr& topology = placement_.topology().current();
  const Shard* shard = topology == nullptr ? nullptr : topology->find_shard_at(placement_.self());
  return placement_.is_misplaced() || (shard != nullptr && shard->replicas.front() != placement_.self());
}

Id128 CacheShard::served_shard() const {
  const TopologyPtr& topology = placement_.topology().current();
  const Shard* shard = topology == nullptr ? nullptr : identity_.listed_in(*topology);
  return shard != nullptr && shard->id == identity_.shard() ? shard->id : Id128{};
}

std::unique_ptr<ReplySource> CacheShard::execute(const Call& call, ReplyWriter& reply, const Caller& caller) {
  // Use the time at which the command arrived, because a time to live starts then. The start of a long
  // event-loop turn may be much earlier.
  const UnixMs now = caller.now == MonoTime{} ? log_time() : clock_.at(caller.now);
  if (clock_steps_.needs_reading(now)) [[unlikely]]
    read_clock();
  const Stamp* shared = call.stamp->sharing == StampSharing::kNumbered ? call.stamp : nullptr;
  if (shared != nullptr) state_.records().advance(now);
  std::unique_ptr<ReplySource> rest = run(call, reply, caller, now, !call.row->is_read_only(), shared);
  if (observers_.commands != nullptr) observers_.commands->on_executed();
  return rest;
}

void CacheShard::submit(const ReplicaCommand& /*command*/, const Call* /*call*/, ReplicaClient& /*client*/,
                        std::uint64_t /*tag*/) {
  INVARIANT(false);  // needs_log() is never true for a cache.
}

void CacheShard::propose(std::string payload, bool /*is_barrier*/, const ProposalDone& done) {
  work_.when_idle([this, payload = std::move(payload), done] {
    state_.apply_move(payload);
    placement_.update_ownership();
    const std::optional<Arrival> step = backups_ != nullptr ? decode_arrival(payload) : std::nullopt;
    // After a crash, a cache refuses the slots that its last topology wants elsewhere until it has heard from the
    // authority. So that topology must be on disk before the slots are handed over.
    if (backups_ != nullptr && decode_fence(payload))
      return journal()->when_synced([done](const Result<void>& /*outcome*/) { done(true); });
    if (!step || !state_.moves().has(*step)) return world_.scheduler.defer([done] { done(true); });
    // The source shard deletes its keys once their arrival is confirmed, so sync the journal first.
    journal()->record_arrival(payload);
    journal()->when_synced([done](const Result<void>& outcome) { done(outcome.ok()); });
  });
}

bool CacheShard::evict() {
  return store_.evictor().evict_slice(log_time(), memory_.target_bytes(), limits::kEvictKeysPerSlice,
                                      memory_.evictable()) > 0;
}

std::optional<TimeStep> CacheShard::read_clock() {
  const ClockSteps::Reading now{world_.clock.turn_time(), log_time(), world_.clock.wall_ms()};
  const std::optional<MonoTime> known_jump = clock_steps_.jumped_at();
  const std::optional<TimeStep> step = clock_steps_.on_reading(now);
  if (clock_steps_.jumped_at() != known_jump) {
    deadlines_before_jump_.emplace(store_, limits::kEarlierDeadlinesMax);
  } else if (!known_jump || now.at - *known_jump > limits::kEarlierDeadlinesTime) {
    deadlines_before_jump_.reset();
  }
  return clock_.withheld_ms() > 0 ? TimeStep{now.time, now.time + clock_.withheld_ms()} : step;
}

void CacheShard::follow_clock(bool sends_keys) {
  const std::optional<TimeStep> step = read_clock();
  if (!step || sends_keys || state_.moves().unsettled().any() || state_.locks().any() || work_.is_busy() ||
      store_.backup_walk().is_running())
    return;
  log::warn("the clock was set {} by {} ms; keys keep their times to live",
            step->to < step->from ? "back" : "forward again", std::abs(step->from - step->to));
  step_time(store_, *step,
            deadlines_before_jump_ && step->wrong_since != 0 ? &*deadlines_before_jump_ : nullptr);
  clock_.on_step(*step);
  clock_steps_ = {};
  read_clock();
  state_.records().on_time_set_back();
}

void CacheShard::adopt_topology(const TopologyPtr& before) {
  // Drop the expiry times that were recorded to undo a clock jump, because they do not cover keys that arrive
  // with a new slot.
  deadlines_before_jump_.reset();
  const std::uint64_t keys = store_.size();
  identity_.follow(placement_.topology().current());
  if (before == nullptr) state_.moves().begin_again();
  if (store_.size() < keys)
    log::info("deleted {} keys whose slots belong to other shards", keys - store_.size());
  LocalShard::adopt_topology(before);
}

}  // namespace ringhold
