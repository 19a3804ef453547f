// Completions runs the second phase of the two-phase commits that this shard coordinates. For each committed
// decision (a TransactionOutcome), it repeats the UNLOCK request, which makes a shard execute its commands,
// until every shard has answered. A decision may cover several transactions. Each transaction's client gets
// its reply as soon as that transaction's shards have answered. Finally a FORGET log entry drops the
// decision.
//
// The current leader also completes the decisions of earlier leaders. Failed requests are retried without
// limit, at growing intervals.
#pragma once

#include <map>
#include <optional>

#include "common/base/guard.h"
#include "common/reactor/wait_report.h"
#include "dataserver/transactions/step_sender.h"

namespace ringhold {

// A caller that waits for the reply to an ATOMIC command, which wraps a transaction across shards. `done` is
// called exactly once. With any status other than kDone, the caller has to send the command again.
struct AtomicSender {
  std::function<void(ReplyStatus status, std::string_view reply)> done;
  MonoTime until{};             // The caller is answered by this time, or soon after.
  std::uint64_t waited_ms = 0;  // How long the command had waited before it was sent back with kQueued.
  // True if the caller understands kQueued, and can resend the command with a new deadline.
  bool may_be_sent_back = false;
  // True while the transaction copies or writes large values. `until` then applies only while requests to
  // shards are failing.
  bool is_in_long_work = false;
};

class Completions {
 public:
  Completions(const World& world, LocalShard& shard, StepSender& steps, StepLog& log)
      : world_(world), shard_(shard), steps_(steps), log_(log) {}

  // Registers `senders` to get the reply of transaction number `member` in the decision that `attempt` has
  // committed. The Pub/Sub `messages` are published just before that reply is delivered.
  void join(const Id128& attempt, std::size_t member, std::vector<AtomicSender> senders,
            std::vector<SentMessage> messages = {});
  // Registers `unlocked`, which is called whenever a shard has executed its commands for `attempt`.
  void notify_on_unlock(const Id128& attempt, std::function<void()> unlocked);
  std::vector<Id128> awaited_shards(const Id128& attempt) const;
  // Starts completing all committed decisions in the shard's state, or abandons them if this server is no
  // longer the leader. Call this when the leader changes, and also at regular intervals.
  void reconcile();
  bool empty() const { return completions_.empty(); }
  void report_waits(WaitReport& waits) const;

 private:
  // The progress of one transaction of the decision.
  struct Member {
    std::vector<std::string> replies;   // The reply of each shard that the transaction uses.
    std::size_t unfinished_shards = 0;  // The number of those shards that have not finished.
    bool has_lost_reply = false;
    std::optional<std::string> reply;
    std::vector<AtomicSender> senders;
    std::vector<SentMessage> messages;
  };
  // The progress of one shard.
  struct Part {
    // Where this shard's replies go. Each pair holds an index into `members` and an index into that
    // transaction's `replies`.
    std::vector<std::pair<std::size_t, std::size_t>> shares;
    std::size_t replies_expected = 0;
    std::vector<std::string> replies;  // An empty string stands for a lost reply.
    bool is_executed = false;
    bool is_finished = false;
  };
  // The progress of one committed decision.
  struct Completion {
    std::shared_ptr<const TransactionOutcome> outcome;
    MonoTime started_at{};
    std::vector<Member> members;
    std::vector<Part> parts;
    // The latest timestamp that any shard's log had reached when it answered the UNLOCK.
    UnixMs unlocked_at = 0;
    bool may_exceed_deadline =
        false;  // True if the shards may need longer than --deadline to execute their commands.
    MonoTime failing_since = MonoTime::max();
    std::string error;  // The error from the most recent failed request to a shard.
    std::function<void()> unlocked;
    Guard guard;
  };

  Completion& begin_completion(const std::shared_ptr<const TransactionOutcome>& outcome);
  void unlock(Completion& completion, std::size_t part);
  void on_unlock_answer(Completion& completion, std::size_t part, StepAnswer answer);
  void retry(Completion& completion, const StepAnswer& failure, std::function<void()> step);
  void finish_part(Completion& completion, Part& part);
  void answer_member(Member& member, std::string_view reply_shape);
  void log_forget(Completion& completion);
  // Returns the tokens that identify finished locks on `shard`, so that the shard can drop the replies it
  // keeps for them. Each token is returned once.
  std::vector<std::uint64_t> take_finished_tokens(const Id128& shard);
  void answer_overdue_senders(Completion& completion, std::size_t member);

  World world_;
  LocalShard& shard_;
  StepSender& steps_;
  StepLog& log_;
  std::uint64_t term_ = 0;
  std::map<Id128, Completion> completions_;  // Keyed by attempt id.
  // For each shard, the tokens of finished locks that the shard has not been told about yet.
  std::map<Id128, std::vector<std::uint64_t>> finished_tokens_;
};

}  // namespace ringhold
