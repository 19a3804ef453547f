// StepLog applies a step of the two-phase commit, such as LOCK or COMMIT, to this server's shard. On a
// durable shard the step goes through the log. On a cache it is executed immediately.
#pragma once

#include <functional>
#include <map>

#include "common/base/guard.h"
#include "common/session/outcome.h"
#include "dataserver/replica/transaction_steps.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

// Receives a shard's answer to a step of the two-phase commit. Called exactly once, in a later callback.
using StepAnswered = std::function<void(StepAnswer answer)>;

class StepLog final : private ReplicaClient {
 public:
  StepLog(const World& world, LocalShard& shard) : world_(world), shard_(shard) {}
  ~StepLog() override { shard_.forget(*this); }
  StepLog(const StepLog&) = delete;
  StepLog& operator=(const StepLog&) = delete;

  // Applies the encoded request `body` on this shard. If necessary, the log's timestamp is first advanced to
  // `not_before`, which must equal the timestamp inside `body`. The request is never forwarded to another
  // leader.
  void submit(StepKind kind, std::string body, UnixMs not_before, StepAnswered answered);
  // Submits a COMMIT. Until it is answered, the shard does not hand over the slots that hold the
  // transactions' stamps.
  void commit(const CommitStep& step, StepAnswered answered);
  // Delivers `answer` in a later callback, for a request that needs no log entry.
  void answer_later(StepAnswered answered, StepAnswer answer);
  // Returns true if a request has been waiting for the log so long that no transaction could meet its
  // deadline.
  bool is_stalled() const;

 private:
  struct SubmittedStep {
    StepAnswered answered;
    MonoTime since{};
  };

  // Executes a request immediately. This is for a cache, which has no log.
  void execute(StepKind kind, std::string_view body, StepAnswered answered);
  // Advances the log's timestamp to `time`, if it is behind.
  void raise_archive_time(UnixMs time);
  void on_end(std::uint64_t tag, CommandEnd end, std::string_view text, const Stamp& stamp) override;

  World world_;
  LocalShard& shard_;
  // The requests that wait for the log, keyed by a running number.
  std::map<std::uint64_t, SubmittedStep> submitted_;
  std::uint64_t next_tag_ = 0;
  // The timestamp of the last log entry that raise_archive_time() proposed.
  UnixMs proposed_archive_time_ = 0;
  Guard guard_;
};

// Decodes a shard's reply to a step. Unlike answer_in_reply(), it also sets StepAnswer::failure from the kind
// of error.
StepAnswer typed_answer(const TypedReply& reply);

// Returns the arguments of a TRANSACT_STEP, as views into the parameters.
inline std::array<std::string_view, 4> step_arguments(const StepKind& kind, std::string_view shard,
                                                      std::string_view body) {
  return {command_row(CommandId::kTransactStep).name, {reinterpret_cast<const char*>(&kind), 1}, shard, body};
}

}  // namespace ringhold
