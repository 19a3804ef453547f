// StepSender sends a step of the two-phase commit, such as LOCK or UNLOCK, to the leader of a shard, which
// may be this server, and delivers the answer. A step never waits for steps to other shards.
#pragma once

#include <map>
#include <memory>

#include "cluster/upstream/router.h"
#include "cluster/upstream/sender.h"
#include "common/base/guard.h"
#include "dataserver/transactions/participant.h"

namespace ringhold {

// Returns a human-readable reason why a request to a shard did not take effect.
std::string_view step_error(const StepAnswer& answer);

class StepSender final : private ReplySink {
 public:
  StepSender(const World& world, LocalShard& shard, Router& router, Participant& participant,
             ShardWatch& watch)
      : world_(world), shard_(shard), router_(router), participant_(participant), shard_watch_(watch) {}

  // Sends an encoded request to the leader of `shard`, and passes the answer to `answered`, which may be
  // empty. Precondition: this server has a topology.
  void send(const Id128& shard, StepKind kind, std::string_view body, StepAnswered answered);
  // Answers a COPY request to this server's own shard at once.
  StepAnswer copy_own(const CopyStep& step) { return participant_.copy_now(step); }
  // Releases the lock with the id `attempt` on `shard`. If that fails, the shard later asks the coordinator
  // whether the lock is still needed.
  void abort(const Id128& shard, const Id128& attempt, StepAnswered answered = nullptr);
  // Returns `shard`, or the current owner of `slot` if `shard` has left the cluster. A shard leaves only when
  // it has no locks and no unfinished commits. So the new owner gives the right answer when it reports that
  // it has none of these.
  Id128 shard_or_successor(const Id128& shard, Slot slot) const;
  // Returns true if any shard reports that it is overloaded.
  bool has_busy_shard() const { return router_.has_busy_shard(); }
  // Returns the shard's name, for error messages and log lines.
  std::string name_of(const Id128& shard) const;
  // Returns the error text for a client whose transaction timed out while waiting for the shard.
  std::string lock_timeout_reason(const Id128& shard) const;
  // Calls `task` after a pause, which grows with the time since `failing_since`.
  void retry_later(std::function<void()> task, MonoTime failing_since = MonoTime::max());

 private:
  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;
  void log_failure(const Id128& shard, const StepAnswer& answer);
  void run_due_retries();

  World world_;
  LocalShard& shard_;
  Router& router_;
  Participant& participant_;
  ShardWatch& shard_watch_;
  // The callback of each unanswered request to another shard, keyed by request id.
  std::map<std::uint64_t, StepAnswered> answer_callbacks_;
  // The id of the last request to another shard.
  std::uint64_t next_tag_ = 0;
  // The tasks of retry_later(), keyed by the time at which they are due.
  std::multimap<MonoTime, std::function<void()>> retries_;
  MonoTime next_warning_at_{};
  // Runs the due tasks in `retries_`. Created on first use.
  std::unique_ptr<Timer> retry_timer_;
  // Sends the requests to other shards through the router. Created on first use.
  std::unique_ptr<Sender> remote_step_sender_;
  Guard guard_;
};

}  // namespace ringhold
