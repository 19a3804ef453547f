// Decides what each shard has to execute for one transaction, once all shards have granted their locks.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "dataserver/transactions/copy_run.h"

namespace ringhold {

struct TransactionDecision {
  // The template that combines the shards' replies into the client's reply. See reply_shape.h.
  std::string reply_shape;
  // For each shard, the encoded commands that it has to execute. See transaction_part.h.
  std::vector<std::string> work;
  std::vector<ShareNeeds> needs;  // For each shard, the level and memory that those commands require.
  // The Pub/Sub messages that the transaction publishes once it has been executed.
  std::vector<SentMessage> messages;
  // For LMPOP and ZMPOP, the key from which the transaction takes elements, if it has found any.
  std::optional<std::string_view> popped_key;

  std::size_t bytes() const;
  // Returns true if any shard has commands to execute.
  bool has_work() const;
};

inline constexpr std::string_view kReplicasTooOld =
    "ERR not all replicas of a shard know these commands, options or values yet: upgrade the others first";

std::string too_many_writes_error(const TransactionPlan& plan);
// `key` is the largest key, or empty.
std::string too_many_copies_error(std::string_view key, std::size_t bytes_max);
std::string unreadable_copies_error(const Error& why);

// Checks that a shard will be able to execute its commands of a transaction. The check comes before the
// commit, because a shard cannot refuse the commands afterwards. `command_bytes` is the encoded size of the
// commands. On failure, the error's message is the reply for the client.
Result<void> check_part(const CommandRow& row, const ShareNeeds& needs, std::size_t command_bytes,
                        const StepAnswer& grant);

// Decides what each shard has to execute. `probe_replies` are the replies to the reads that
// ElementMove::probes() returns, the lengths of the keys of a pop, or else the replies to the checks of the
// parts. While commands run on copies of keys, this function points `running` to
// their CopyRun, so that the caller can stop a paused script. On failure, the caller must write nothing, and
// the error's message is the reply for the client.
Result<TransactionDecision> decide_transaction(const TransactionPlan& plan, LockGrants grants,
                                               std::span<const std::string_view> probe_replies,
                                               RespVersion resp, const CopyRun::Environment& environment,
                                               KeyCopies*& running);

}  // namespace ringhold
