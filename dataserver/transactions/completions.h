// Completions carries out the transactions that this shard has committed. For each outcome, it repeats UNLOCK
// until every shard has answered. It replies to each member of the group as soon as that member's shards have
// answered. Finally it logs a FORGET, which drops the outcome.
//
// The current leader also completes the outcomes of earlier leaders. Failed steps are retried without limit,
// at growing intervals.
#pragma once

#include <map>
#include <optional>

#include "common/base/guard.h"
#include "common/reactor/wait_report.h"
#include "dataserver/transactions/step_sender.h"

namespace ringhold {

// A caller that waits for the reply to an ATOMIC. `done` is called exactly once. With any status other than
// kDone, the caller has to send the command again.
struct AtomicSender {
  std::function<void(ReplyStatus status, std::string_view reply)> done;
  MonoTime until{};             // The caller is answered by this time, or soon after.
  std::uint64_t waited_ms = 0;  // How long the command had waited before it was sent back with kQueued.
  // True if the caller understands kQueued, and can resend the command with a new deadline.
  bool may_be_sent_back = false;
  bool is_in_long_work = false;  // If true, `until` applies only while steps are failing.
};

class Completions {
 public:
  Completions(const World& world, LocalShard& shard, StepSender& steps, StepLog& log)
      : world_(world), shard_(shard), steps_(steps), log_(log) {}

  // Registers `senders` to get the reply for the given member of the attempt's outcome. `messages` are
  // published just before that reply is delivered.
  void join(const Id128& attempt, std::size_t member, std::vector<AtomicSender> senders,
            std::vector<SentMessage> messages = {});
  // Registers `unlocked`, which is called whenever a shard of the attempt has finished its part.
  void follow(const Id128& attempt, std::function<void()> unlocked);
  std::vector<Id128> awaited_shards(const Id128& attempt) const;
  // Starts completing all outcomes in the shard's state, or abandons them if this server is no longer the
  // leader. Call this when the leader changes, and also at regular intervals.
  void reconcile();
  bool empty() const { return open_.empty(); }
  void report_waits(WaitReport& waits) const;

 private:
  struct Member {
    std::vector<std::string> replies;  // One reply for each of the member's shares.
    std::size_t missing = 0;           // The number of shares whose shards have not finished.
    bool has_lost_part = false;
    std::optional<std::string> reply;
    std::vector<AtomicSender> senders;
    std::vector<SentMessage> messages;
  };
  struct Part {
    // Pairs of a member's index and the index of one of that member's shares.
    std::vector<std::pair<std::size_t, std::size_t>> shares;
    std::size_t replies_wanted = 0;
    std::vector<std::string> replies;  // An empty string stands for a lost reply.
    bool is_executed = false;
    bool is_finished = false;
  };
  struct Completion {
    std::shared_ptr<const TransactionOutcome> outcome;
    MonoTime since{};
    std::vector<Member> members;
    std::vector<Part> parts;
    UnixMs unlocked_at = 0;  // The latest archive time in the answers to UNLOCK.
    bool is_long = false;    // True if executing the parts may take longer than a deadline.
    MonoTime failing_since = MonoTime::max();
    std::string error;  // The error of the last step that failed.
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
  // Returns the tokens of the shard's locks whose replies are no longer needed. Each token is returned once.
  std::vector<std::uint64_t> take_forgotten(const Id128& shard);
  void answer_overdue(Completion& completion, std::size_t member);

  World world_;
  LocalShard& shard_;
  StepSender& steps_;
  StepLog& log_;
  std::uint64_t term_ = 0;
  std::map<Id128, Completion> open_;                       // Keyed by attempt id.
  std::map<Id128, std::vector<std::uint64_t>> forgotten_;  // Lock tokens, keyed by shard.
};

}  // namespace ringhold
