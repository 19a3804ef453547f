// ShardWatch: what this leader has learnt about shards from their answers to steps: their levels, and which
// of them are silent. A shard that owes an answer is polled, and its leader replies without the log. So a
// slow disk or a LOCK that waits in line is not taken for silence. No result of a transaction depends on it.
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
    std::function<void(const Id128& shard, StepAnswered answered)> poll;  // sends one, by way of track()
    std::function<void()> changed;                                        // a silence has begun or ended
  };

  ShardWatch(const World& world, LocalShard& shard, Hooks hooks)
      : world_(world), shard_(shard), hooks_(std::move(hooks)) {}

  // Call it for each step that is sent, and use the result in place of `answered`, which may be empty.
  StepAnswered track(const Id128& shard, StepAnswered answered);
  // Has the shard polled unless it answers some step soon.
  void expect_answer(const Id128& shard);
  bool has_silent() const { return !silent_.empty(); }
  bool is_silent(const Id128& shard) const { return silent_.contains(shard); }
  // When it was found silent; MonoTime::max() if it is not.
  MonoTime silent_since(const Id128& shard) const;

  // Takes the answer to a LOCK or a poll.
  void record_level(const Id128& shard, const StepAnswer& answer);
  // Nullopt until it has answered.
  std::optional<bool> knows_groups(const Id128& shard) const;

 private:
  // Its times are by Clock::listening_time.
  struct Watched {
    std::size_t open_steps = 0;
    std::optional<MonoTime> quiet_since;    // nullopt: it owes no answer
    std::optional<MonoTime> doubted_since;  // the first poll since then
    MonoTime polled_at{};
    bool has_open_poll = false;
    MonoTime::duration round_trip{};
    std::optional<bool> knows_groups;
  };

  void on_answer(const Id128& shard, const StepAnswer& answer, MonoTime sent_at);
  void end_doubt(const Id128& shard, Watched& watched);
  void tick();
  void check(const Id128& shard, Watched& watched);

  World world_;
  LocalShard& shard_;
  const Hooks hooks_;
  std::map<Id128, Watched> shards_;
  std::map<Id128, MonoTime> silent_;
  std::unique_ptr<Timer> timer_;  // made when it is first needed
};

}  // namespace ringhold
