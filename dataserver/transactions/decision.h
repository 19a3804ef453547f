// The decision of a transaction across shards: what each shard is to do, once all have granted their locks.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "dataserver/transactions/copy_run.h"

namespace ringhold {

struct TransactionDecision {
  std::string reply_shape;
  std::vector<std::string> work;  // for each share: see transaction_part.h
  std::vector<ShareNeeds> needs;  // for each share
  std::vector<SentMessage> messages;

  std::size_t bytes() const;
  bool has_work() const;
};

// The most that the parts of one transaction and the replies that are known at its COMMIT may have together.
inline std::size_t outcome_bytes_max() {
  return limits::kReplicaCommandBytesMax + limits::kMiB;
}
std::string too_many_writes_error();
std::string unreadable_copies_error(const Error& why);

// A part cannot be refused when it is executed, so this is checked before. The error is for the client.
Result<void> check_part(const CommandRow& row, const ShareNeeds& needs, std::size_t work_bytes,
                        const StepAnswer& grant);

// `probe_replies`: those of the plan's move. `running` points to the run while there is one, which may pause.
// The error is for the client; then nothing is to be written.
Result<TransactionDecision> decide_transaction(const TransactionPlan& plan, LockGrants grants,
                                               std::span<const std::string_view> probe_replies,
                                               RespVersion resp, const CopyRun::Means& means,
                                               KeyCopies*& running);

}  // namespace ringhold
