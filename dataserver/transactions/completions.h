// Completions: carries out the transactions that this shard has committed. For each outcome it sends UNLOCK
// until every shard has answered, answers each member when its own shards have, and has the outcome
// forgotten.
//
// The present leader also completes the outcomes of earlier leaders, and retries without a limit, at
// growing intervals.
#pragma once

#include <map>
#include <optional>

#include "common/base/guard.h"
#include "common/reactor/wait_report.h"
#include "dataserver/transactions/step_sender.h"

namespace ringhold {

// A sender of an ATOMIC. `done` is called once; with any status but kDone, the sender has to send it again.
struct AtomicSender {
  std::function<void(ReplyStatus status, std::string_view reply)> done;
  MonoTime until{};              // it is answered by then, or soon after
  std::uint64_t waited_ms = 0;   // before it was sent back with kQueued
  bool may_return = false;       // it understands kQueued, and can get more time
  bool is_in_long_work = false;  // `until` counts only if steps fail
};

class Completions {
 public:
  Completions(const World& world, LocalShard& shard, StepSender& steps, StepLog& log)
      : world_(world), shard_(shard), steps_(steps), log_(log) {}

  // The senders get the reply of that member of the attempt's outcome. The messages are published before.
  void join(const Id128& attempt, std::size_t member, std::vector<AtomicSender> senders,
            std::vector<SentMessage> messages = {});
  // `unlocked` is called whenever a shard of the attempt has finished.
  void follow(const Id128& attempt, std::function<void()> unlocked);
  std::vector<Id128> awaited_shards(const Id128& attempt) const;
  // Takes up the outcomes of the shard, or drops all if this server leads no more. Call it at intervals, too.
  void reconcile();
  bool empty() const { return open_.empty(); }
  void report_waits(WaitReport& waits) const;

 private:
  struct Member {
    std::vector<std::string> replies;  // for each of its shares
    std::size_t missing = 0;           // shares whose shards have not finished
    bool has_lost_part = false;
    std::optional<std::string> reply;
    std::vector<AtomicSender> senders;
    std::vector<SentMessage> messages;
  };
  struct Part {
    std::vector<std::pair<std::size_t, std::size_t>> shares;  // a member, and one of its shares
    std::size_t replies_wanted = 0;
    std::vector<std::string> replies;  // an empty one is lost
    bool is_executed = false;
    bool is_finished = false;
  };
  struct Completion {
    std::shared_ptr<const TransactionOutcome> outcome;
    MonoTime since{};
    std::vector<Member> members;
    std::vector<Part> parts;
    UnixMs unlocked_at = 0;  // the latest archive time of the answers
    bool is_long = false;    // its parts may take longer than a deadline
    MonoTime failing_since = MonoTime::max();
    std::string error;  // of the last step that has failed
    std::function<void()> unlocked;
    Guard guard;
  };

  Completion& begin(const std::shared_ptr<const TransactionOutcome>& outcome);
  void unlock(Completion& completion, std::size_t part);
  void on_unlock_answer(Completion& completion, std::size_t part, StepAnswer answer);
  void retry(Completion& completion, const StepAnswer& failure, std::function<void()> step);
  void finish_part(Completion& completion, Part& part);
  void answer_member(Member& member, std::string_view reply_shape);
  void forget(Completion& completion);
  // The tokens of the shard's locks whose replies are not needed any more. Each is returned once.
  std::vector<std::uint64_t> take_forgotten(const Id128& shard);
  void answer_overdue(Completion& completion, std::size_t member);

  World world_;
  LocalShard& shard_;
  StepSender& steps_;
  StepLog& log_;
  std::uint64_t term_ = 0;
  std::map<Id128, Completion> open_;                       // by attempt
  std::map<Id128, std::vector<std::uint64_t>> forgotten_;  // by shard
};

}  // namespace ringhold
