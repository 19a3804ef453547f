#include "dataserver/transactions/attempt_locks.h"

#include <algorithm>

#include "common/reactor/draw_id.h"

namespace ringhold {
namespace {

// Returns true if the shard that gave this answer may be holding the lock.
bool may_hold_lock(const StepAnswer& answer) {
  return answer.verdict == StepVerdict::kDone || answer.verdict == StepVerdict::kTooLarge ||
         answer.verdict == StepVerdict::kUnknown;
}

}  // namespace

void AttemptLocks::acquire(const Options& options) {
  release();
  options_ = options;
  id_ = draw_id(home_.world.rng);
  home_.running.insert(id_);
  grants_.resize(plan_.shares.size());
  answer_count_ = 0;
  for (std::size_t share = 0; share < (may_wait_for_locks() ? 1 : plan_.shares.size()); ++share)
    request_lock(share);
}

void AttemptLocks::release() {
  for (const Id128& shard : locked_shards_) abort_lock(shard, id_);
  if (waiting_at_shard_) abort_lock(*waiting_at_shard_, id_);
  hand_over_to_outcome();
}

void AttemptLocks::hand_over_to_outcome() {
  home_.running.erase(std::exchange(id_, {}));
  locked_shards_.clear();
  waiting_at_shard_.reset();
  grants_.clear();
}

LockRequest AttemptLocks::request_for(const GroupPlan::Share& share) const {
  LockRequest request{
      .step = {{id_, home_.shard.served_shard(), options_.home_slot, plan_.plan_of(0).topology->version,
                share.slots, share.keys, share.only_reads},
               share.only_reads,
               share.watched},
      .copy_bytes_max = std::min<std::uint64_t>(options_.copy_bytes_max, limits::small_copy_bytes),
      .copied = share.copied.all(),
      .probes = share.probes.all(),
      .is_for_group = options_.is_for_group,
      .measured = share.measured.all(),
      .disk_need = share.disk_need};
  if (may_wait_for_locks()) {
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(*options_.waits_until - home_.world.clock.turn_time());
    request.wait_ms = static_cast<std::uint64_t>(std::max<std::int64_t>(left.count(), 1));
  }
  return request;
}

void AttemptLocks::request_lock(std::size_t share) {
  const Id128 shard = plan_.shares[share].shard;
  awaited_shards_.insert(shard);
  if (may_wait_for_locks()) waiting_at_shard_ = shard;
  const auto answered = [this, &home = home_, life = guard_.watch(), shard, id = id_, share,
                         sent_at = home_.world.clock.now()](StepAnswer answer) {
    if (life.expired()) {
      if (may_hold_lock(answer)) home.steps.abort(shard, id);
      return;
    }
    const ClockOffset clock = clock_offset_of(answer, {sent_at, home.world.clock.now()});
    const std::chrono::milliseconds waited(answer.took_ms -
                                           std::min(answer.took_ms, answer.answered_after_ms));
    LockGrant grant{std::move(answer), clock};
    grant.granted_after = sent_at + waited;
    on_answer(share, id, std::move(grant));
  };
  home_.steps.send(shard, StepKind::kLock, encode_step(request_for(plan_.shares[share])), answered);
}

void AttemptLocks::on_answer(std::size_t share, const Id128& id, LockGrant answer) {
  const Id128& shard = plan_.shares[share].shard;
  awaited_shards_.erase(awaited_shards_.find(shard));
  if (answer.verdict != StepVerdict::kUnknown && answer.level < kOldestPeerLevel)
    answer = {{.failure = StepFailure::kOldLog}, {}};
  answer.lacks_copies = answer.verdict == StepVerdict::kTooLarge &&
                        answer.copy_sizes.size() == plan_.shares[share].copied.all().size();
  if (answer.lacks_copies) answer.verdict = StepVerdict::kDone;
  if (id == id_ && answer.verdict == StepVerdict::kDone) {
    if (locked_shards_.empty()) held_since_ = home_.world.clock.turn_time();
    locked_shards_.push_back(shard);
  } else if (may_hold_lock(answer)) {
    abort_lock(shard, id);
  }
  if (id != id_) return hooks_.unlocked();
  waiting_at_shard_.reset();
  hooks_.answered(share, answer);
  if (id != id_) return;
  grants_[share] = std::move(answer);
  if (++answer_count_ == grants_.size()) return hooks_.all_answered(std::exchange(grants_, {}));
  if (may_wait_for_locks()) request_lock(share + 1);
}

void AttemptLocks::abort_lock(const Id128& shard, const Id128& id) {
  awaited_shards_.insert(shard);
  home_.steps.abort(shard, id, guard_.wrap([this, shard](const StepAnswer&) {
    awaited_shards_.erase(awaited_shards_.find(shard));
    hooks_.unlocked();
  }));
}

}  // namespace ringhold
