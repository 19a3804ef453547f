// StepLog: has a step of a transaction applied to this server's shard: by its log, or on a cache at once.
#pragma once

#include <functional>
#include <map>

#include "common/base/guard.h"
#include "common/session/outcome.h"
#include "dataserver/replica/transaction_steps.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

// Called once, in a later callback.
using StepAnswered = std::function<void(StepAnswer answer)>;

class StepLog final : private ReplicaClient {
 public:
  StepLog(const World& world, LocalShard& shard) : world_(world), shard_(shard) {}
  ~StepLog() override { shard_.forget(*this); }
  StepLog(const StepLog&) = delete;
  StepLog& operator=(const StepLog&) = delete;

  // `not_before` is the step's own. It is never passed on to another leader.
  void submit(StepKind kind, std::string body, UnixMs not_before, StepAnswered answered);
  // No home slot of a member is handed over until it is answered.
  void commit(const CommitStep& step, StepAnswered answered);
  // For a step that is answered without being applied.
  void answer_later(StepAnswered answered, StepAnswer answer);
  // Whether a step has been on its way for so long that no transaction could meet its deadline.
  bool is_stalled() const;

 private:
  struct Submitted {
    StepAnswered answered;
    MonoTime since{};
  };

  void execute(StepKind kind, std::string_view body, StepAnswered answered);
  void raise_archive_time(UnixMs time);
  void on_end(std::uint64_t tag, CommandEnd end, std::string_view text, const Stamp& stamp) override;

  World world_;
  LocalShard& shard_;
  std::map<std::uint64_t, Submitted> submitted_;
  std::uint64_t next_tag_ = 0;
  UnixMs raised_to_ = 0;  // by an entry that has been proposed
  Guard guard_;
};

// As answer_in_reply(), with the type of an error.
StepAnswer typed_answer(const TypedReply& reply);

// The arguments of a step; views into the parameters.
inline std::array<std::string_view, 4> step_arguments(const StepKind& kind, std::string_view shard,
                                                      std::string_view body) {
  return {command_row(CommandId::kTransactStep).name, {reinterpret_cast<const char*>(&kind), 1}, shard, body};
}

}  // namespace ringhold
