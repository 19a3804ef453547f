#include "dataserver/transactions/shard_watch.h"

#include <algorithm>

#include "dataserver/replica/transaction_limits.h"

namespace ringhold {

StepAnswered ShardWatch::track(const Id128& shard, StepAnswered answered) {
  ++shards_[shard].unanswered_steps;
  expect_answer(shard);
  return [this, shard, sent_at = world_.clock.listening_time(),
          answered = std::move(answered)](StepAnswer answer) {
    on_answer(shard, answer, sent_at);
    if (answered) answered(std::move(answer));
  };
}

void ShardWatch::expect_answer(const Id128& shard) {
  WatchedShard& watched = shards_[shard];
  if (!watched.quiet_since) watched.quiet_since = world_.clock.listening_time();
  if (poll_timer_ == nullptr) poll_timer_ = world_.scheduler.make_timer([this] { tick(); });
  if (!poll_timer_->active()) poll_timer_->start(limits::kPollTick);
}

void ShardWatch::on_answer(const Id128& shard, const StepAnswer& answer, MonoTime sent_at) {
  WatchedShard& watched = shards_.at(shard);
  --watched.unanswered_steps;
  if (answer.verdict == StepVerdict::kUnknown && answer.failure == StepFailure::kTransient) return;
  // The estimate falls immediately but rises slowly, so that one stall does not hide the next.
  watched.round_trip =
      std::min<MonoTime::duration>({world_.clock.listening_time() - sent_at,
                                    watched.round_trip + limits::kPollTick, limits::kPollRoundTripMax});
  mark_responsive(shard, watched);
  if (watched.unanswered_steps > 0) expect_answer(shard);
}

void ShardWatch::mark_responsive(const Id128& shard, WatchedShard& watched) {
  watched.quiet_since.reset();
  watched.first_polled_at.reset();
  if (silent_since_.erase(shard) > 0) hooks_.changed();
}

MonoTime ShardWatch::silent_since(const Id128& shard) const {
  const auto found = silent_since_.find(shard);
  return found == silent_since_.end() ? MonoTime::max() : found->second;
}

void ShardWatch::tick() {
  const TopologyPtr topology = shard_.placement().topology().current();
  const bool is_serving = shard_.serving_term() != 0 && topology != nullptr;
  for (auto next = shards_.begin(); next != shards_.end();) {
    const auto place = next++;
    auto& [shard, watched] = *place;
    if (is_serving && topology->find_shard(shard) != nullptr) {
      if (watched.quiet_since) check(shard, watched);
      continue;
    }
    mark_responsive(shard, watched);
    if (watched.unanswered_steps == 0) shards_.erase(place);
  }
}

void ShardWatch::check(const Id128& shard, WatchedShard& watched) {
  if (!poll_timer_->active()) poll_timer_->start(limits::kPollTick);
  const MonoTime now = world_.clock.listening_time();
  if (now - *watched.quiet_since < limits::kPollAfter) return;
  if (!watched.first_polled_at) watched.first_polled_at = now;
  if (now - *watched.first_polled_at >= limits::kPollTimeout + 2 * watched.round_trip &&
      silent_since_.try_emplace(shard, world_.clock.turn_time()).second)
    hooks_.changed();
  if (watched.has_unanswered_poll || now - watched.polled_at < limits::kPollAfter) return;
  watched.has_unanswered_poll = true;
  watched.polled_at = now;
  hooks_.poll(shard,
              [this, shard](const StepAnswer& /*answer*/) { shards_.at(shard).has_unanswered_poll = false; });
}

}  // namespace ringhold
