// The decision of a transaction across shards: what each shard is to do, once all have granted their locks.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "dataserver/transactions/copy_run.h"

namespace ringhold {

struct TransactionDecision {
  std::string reply_shape;
  std::vector<std::string> work;      // for each share: see transaction_part.h
  std::vector<std::uint64_t> growth;  // for each share: the bytes that its work may add
  std::vector<SentMessage> messages;

  std::size_t bytes() const;
};

// The most that the parts of one transaction and the replies that are known at its COMMIT may have together.
inline std::size_t outcome_bytes_max() {
  return limits::kReplicaCommandBytesMax + limits::kMiB;
}
std::string too_many_writes_error();

// `grants` has one element for each share. `running` points to the run while there is one, which may pause.
// The error is for the client; then nothing is to be written.
Result<TransactionDecision> decide_transaction(const TransactionPlan& plan, std::span<const LockGrant> grants,
                                               RespVersion resp, const CopyRun::Means& means,
                                               KeyCopies*& running);

}  // namespace ringhold
