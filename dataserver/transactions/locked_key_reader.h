// LockedKeyReader reads the keys that a LOCK request asks about, and adds the results to the answer that
// grants the lock. The results are copies of keys, replies to read commands, key sizes, and the watched keys
// that have changed. The keys of a locked slot cannot change, so the leader reads them without going through
// the log.
//
// Owned by the Participant.
#pragma once

#include "common/status/server_usage.h"
#include "dataserver/replica/transaction_steps.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

class LockedKeyReader {
 public:
  LockedKeyReader(Clock& clock, LocalShard& shard) : clock_(clock), shard_(shard) {}

  // Adds the results for `request` to the answer `grant`. Precondition: the lock is held, and `grant` already
  // has its time, its limits and the missing slots.
  void read(const LockRequest& request, StepAnswer& grant);
  // Executes an encoded read command under the lock that `grant` describes, and returns its reply.
  std::string run_probe(std::string_view encoded, RespVersion resp, const StepAnswer& grant);
  // Returns the largest key that a transaction has recently copied from this shard, if that key is large.
  CopiedKey large_copy() const { return clock_.turn_time() < large_copy_until_ ? large_copy_ : CopiedKey(); }

 private:
  // Lists in `grant` the watched keys that have changed since their WATCH.
  void compare_watched(const std::vector<std::string>& watched, StepAnswer& grant);
  void add_copies(const LockRequest& request, StepAnswer& grant);
  // Records the size of a copied key for large_copy(), and logs a warning if the key is large.
  void record_copy(std::string_view key, std::size_t bytes);

  Clock& clock_;
  LocalShard& shard_;
  // The largest key that has been copied recently.
  CopiedKey large_copy_;
  // Until this time, large_copy() reports `large_copy_`.
  MonoTime large_copy_until_{};
  MonoTime next_warning_at_{};
};

}  // namespace ringhold
