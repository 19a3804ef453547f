// Decides what each shard has to execute for one transaction, once all shards have granted their locks.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "dataserver/transactions/copy_run.h"

namespace ringhold {

struct TransactionDecision {
  std::string reply_shape;
  std::vector<std::string> work;  // The encoded part for each share. See transaction_part.h.
  std::vector<ShareNeeds> needs;  // One element for each share.
  std::vector<SentMessage> messages;

  std::size_t bytes() const;
  bool has_work() const;
};

// Returns the limit on the combined size of a transaction's parts and of the replies known at its COMMIT.
inline std::size_t outcome_bytes_max() {
  return limits::replica_command_bytes_max + limits::kMiB;
}
std::string too_many_writes_error();
std::string unreadable_copies_error(const Error& why);

// Checks before the COMMIT that a shard can execute its part, because the part cannot be refused later. The
// error is the reply for the client.
Result<void> check_part(const CommandRow& row, const ShareNeeds& needs, std::size_t work_bytes,
                        const StepAnswer& grant);

// `probe_replies` are the replies to the probes of `plan.move`. `running` points to the CopyRun while that is
// executing, so that the caller can stop a paused script. An error is the reply for the client, and means
// that nothing must be written.
Result<TransactionDecision> decide_transaction(const TransactionPlan& plan, LockGrants grants,
                                               std::span<const std::string_view> probe_replies,
                                               RespVersion resp, const CopyRun::Environment& environment,
                                               KeyCopies*& running);

}  // namespace ringhold
