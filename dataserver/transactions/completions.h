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
  // True if the transaction copies or writes large values, and so may need more time than `until` allows. The
  // caller then gets an error at `until` only if requests to shards are failing.
  bool is_in_long_work = false;
};

class Completions {
 public:
  Completions(const World& world, LocalShard& shard, StepSender& steps, StepLog& log)
      : world_(world), shard_(shard), step_sender_(steps), step_log_(log) {}

  // Registers callers that wait for the reply of a committed transaction. `attempt` identifies the decision,
  // and `member` is the transaction's index in that decision. The Pub/Sub `messages` are published just
  // before the reply is delivered.
  void join(const Id128& attempt, std::size_t member, std::vector<AtomicSender> senders,
            std::vector<SentMessage> messages = {});
  // Registers `unlocked`, which is called whenever a shard has executed its commands for `attempt`.
  void notify_on_unlock(const Id128& attempt, std::function<void()> unlocked);
  // Returns the shards that have not yet executed their commands for `attempt` and returned the replies.
  std::vector<Id128> awaited_shards(const Id128& attempt) const;
  // Starts completing all committed decisions in the shard's state, or abandons them if this server is no
  // longer the leader. Call this when the leader changes, and also at regular intervals.
  void reconcile();
  bool empty() const { return completions_.empty(); }
  void report_waits(WaitReport& waits) const;

 private:
  // The progress of one transaction of the decision.
  struct Member {
    std::vector<std::string> replies;        // The reply of each shard that the transaction uses.
    std::size_t unfinished_shard_count = 0;  // The number of those shards that have not finished.
    bool has_lost_reply = false;  // True if a shard's reply was lost, so that the client gets UNCERTAIN.
    // The reply for the client. Set when all of the transaction's shards have finished.
    std::optional<std::string> reply;
    // The callers that wait for the reply.
    std::vector<AtomicSender> senders;
    // The Pub/Sub messages that are published just before the reply is delivered.
    std::vector<SentMessage> messages;
  };
  // The progress of one shard in carrying out a committed decision.
  struct Part {
    // Where this shard's replies go. Each pair holds an index into `members` and an index into that
    // transaction's `replies`.
    std::vector<std::pair<std::size_t, std::size_t>> shares;
    // The number of transactions for which the shard executes commands.
    std::size_t replies_expected = 0;
    // The replies that have arrived. An empty string stands for a lost reply.
    std::vector<std::string> replies;
    // True if the shard has executed its commands.
    bool is_executed = false;
    // True if all of the shard's replies have arrived too, or are known to be lost.
    bool is_finished = false;
  };
  // The progress of one committed decision.
  struct Completion {
    std::shared_ptr<const TransactionOutcome> outcome;  // The decision, as it is stored in the log.
    MonoTime started_at{};
    std::vector<Member> members;  // The progress of each transaction.
    std::vector<Part> parts;      // The progress of each shard.
    // The latest timestamp that any shard's log had reached when it answered the UNLOCK.
    UnixMs unlocked_at = 0;
    // True if the shards may need longer than --deadline to execute their commands.
    bool may_exceed_deadline = false;
    // When a request for this decision first failed, or MonoTime::max() if none has failed.
    MonoTime failing_since = MonoTime::max();
    std::string error;  // The error from the most recent failed request to a shard.
    // Called whenever a shard has finished. See notify_on_unlock().
    std::function<void()> unlocked;
    Guard guard;
  };

  Completion& begin_completion(const std::shared_ptr<const TransactionOutcome>& outcome);
  // Sends UNLOCK to the shard with the index `part`, which makes the shard execute its commands.
  void unlock(Completion& completion, std::size_t part);
  void on_unlock_answer(Completion& completion, std::size_t part, StepAnswer answer);
  // Records the failure of a request, and calls `step` after a pause to repeat the request.
  void retry(Completion& completion, const StepAnswer& failure, std::function<void()> step);
  // Passes a finished shard's replies to their transactions, and answers the transactions that are now
  // complete.
  void finish_part(Completion& completion, Part& part);
  // Builds a transaction's reply from the replies of its shards, and sends it to the waiting callers.
  void answer_member(Member& member, std::string_view reply_shape);
  // Logs the FORGET entry, which drops the decision and records each transaction's reply under its stamp.
  void log_forget(Completion& completion);
  // A shard stores the replies of a transaction until the coordinator reports that it no longer needs them.
  // Returns the tokens of the locks on `shard` for which that can be reported now. Each token is returned
  // once.
  std::vector<std::uint64_t> take_finished_tokens(const Id128& shard);
  // Replies with UNCERTAIN to the callers of one transaction whose deadline has passed.
  void answer_overdue_senders(Completion& completion, std::size_t member);

  World world_;
  LocalShard& shard_;
  StepSender& step_sender_;
  StepLog& step_log_;
  // The Raft term in which this server began `completions_`, or 0 if it is not the leader.
  std::uint64_t term_ = 0;
  std::map<Id128, Completion> completions_;  // Keyed by attempt id.
  // For each shard, the tokens of the locks whose replies the shard may drop. The next UNLOCK tells the
  // shard.
  std::map<Id128, std::vector<std::uint64_t>> finished_tokens_;
};

}  // namespace ringhold
