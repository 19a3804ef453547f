// ShardWatch tracks what a transaction coordinator has learnt about other shards from their answers: their
// levels, and which shards are silent, meaning that they have stopped answering. A shard that owes an answer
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
    // Sends a poll. The poll must pass through track(), like any other request.
    std::function<void(const Id128& shard, StepAnswered answered)> poll;
    std::function<void()> changed;  // Called when a shard stops answering, or answers again.
  };

  ShardWatch(const World& world, LocalShard& shard, Hooks hooks)
      : world_(world), shard_(shard), hooks_(std::move(hooks)) {}

  // Call this for each request that is sent to a shard, and use the result in place of `answered`. `answered`
  // may be empty.
  StepAnswered track(const Id128& shard, StepAnswered answered);
  // Causes the shard to be polled unless it answers some request soon.
  void expect_answer(const Id128& shard);
  bool has_silent() const { return !silent_since_.empty(); }
  bool is_silent(const Id128& shard) const { return silent_since_.contains(shard); }
  // Returns when the shard was found to have stopped answering, or MonoTime::max() if it answers.
  MonoTime silent_since(const Id128& shard) const;

  // Records the level from the answer to a LOCK or a poll.
  void record_level(const Id128& shard, const StepAnswer& answer);
  // Returns whether the shard's level lets several transactions share a lock, or nullopt if the shard has not
  // answered yet.
  std::optional<bool> supports_groups(const Id128& shard) const;

 private:
  // All times are measured with Clock::listening_time().
  struct WatchedShard {
    std::size_t unanswered_steps = 0;
    // Since when the shard has owed an answer, or nullopt if it owes none.
    std::optional<MonoTime> quiet_since;
    std::optional<MonoTime> first_polled_at;  // The time of the first poll after `quiet_since`.
    MonoTime polled_at{};
    bool has_unanswered_poll = false;
    MonoTime::duration round_trip{};
    std::optional<bool> supports_groups;
  };

  void on_answer(const Id128& shard, const StepAnswer& answer, MonoTime sent_at);
  void mark_responsive(const Id128& shard, WatchedShard& watched);
  void tick();
  void check(const Id128& shard, WatchedShard& watched);

  World world_;
  LocalShard& shard_;
  const Hooks hooks_;
  std::map<Id128, WatchedShard> shards_;
  std::map<Id128, MonoTime> silent_since_;
  std::unique_ptr<Timer> poll_timer_;  // Created on first use.
};

}  // namespace ringhold
