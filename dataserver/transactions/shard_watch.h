// ShardWatch tracks what a transaction coordinator has learnt about other shards from their answers:
// which shards are silent, meaning that they have stopped answering. A shard that owes an answer
// is polled, and its leader replies to the poll without using the log. So a slow disk or a LOCK that waits in
// line is not mistaken for silence. This information affects only timing, never the result of a transaction.
//
// Owned by the Coordinator.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "dataserver/transactions/step_log.h"

namespace ringhold {

class ShardWatch {
 public:
  struct Hooks {
    // Sends a request that only checks whether the shard answers. It must pass through track(), like any
    // other request.
    std::function<void(const Id128& shard, StepAnswered answered)> poll;
    std::function<void()> changed;  // Called when a shard stops answering, or answers again.
  };

  ShardWatch(const World& world, LocalShard& shard, Hooks hooks)
      : world_(world), shard_(shard), hooks_(std::move(hooks)) {}

  // Records that a request has been sent to a shard. Returns a callback that records the answer and then
  // calls `answered`. Use that callback in place of `answered`, which may be empty.
  StepAnswered track(const Id128& shard, StepAnswered answered);
  // Causes the shard to be polled unless it answers some request soon.
  void expect_answer(const Id128& shard);
  // Returns true if any shard has stopped answering.
  bool has_silent() const { return !silent_since_.empty(); }
  // Returns true if the shard has stopped answering.
  bool is_silent(const Id128& shard) const { return silent_since_.contains(shard); }
  // Returns when the shard was found to have stopped answering, or MonoTime::max() if it answers.
  MonoTime silent_since(const Id128& shard) const;

 private:
  // What is known about one shard. All times are measured with Clock::listening_time().
  struct WatchedShard {
    // The number of requests that the shard has not answered yet.
    std::size_t unanswered_steps = 0;
    // When this server began to wait for the shard's next answer, or nullopt if it expects no answer.
    std::optional<MonoTime> quiet_since;
    std::optional<MonoTime> first_polled_at;  // The time of the first poll after `quiet_since`.
    MonoTime polled_at{};                     // The time of the last poll.
    bool has_unanswered_poll = false;
    MonoTime::duration round_trip{};  // The estimated round-trip time to the shard.
  };

  void on_answer(const Id128& shard, const StepAnswer& answer, MonoTime sent_at);
  void mark_responsive(const Id128& shard, WatchedShard& watched);
  void tick();
  // Polls a shard whose answer is late, and marks the shard as silent if it does not answer the poll either.
  void check(const Id128& shard, WatchedShard& watched);

  World world_;
  LocalShard& shard_;
  const Hooks hooks_;
  std::map<Id128, WatchedShard> shards_;
  // The shards that have stopped answering, each with the time at which that was detected.
  std::map<Id128, MonoTime> silent_since_;
  std::unique_ptr<Timer> poll_timer_;  // Created on first use.
};

}  // namespace ringhold
