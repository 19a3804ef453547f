// Pure functions that estimate how far apart the clocks of a transaction's shards are, and that convert a
// key's expiry times from one shard's clock to another's. README.md#clocks has the rules.
#pragma once

#include <span>
#include <string_view>

#include "common/base/result.h"
#include "common/reactor/clock.h"
#include "dataserver/replica/transaction_steps.h"
#include "dataserver/store/store.h"

namespace ringhold {

// Lower and upper bounds on a shard's time minus the home's monotonic clock.
struct ClockOffset {
  std::int64_t least_ms = 0;
  std::int64_t most_ms = 0;
};

// The answer to a LOCK, together with what the home has derived from that answer.
struct LockGrant : StepAnswer {
  ClockOffset clock;
  // True if the copies still have to be fetched. In that case `copy_sizes` lists every key.
  bool lacks_copies = false;
  std::uint64_t freed_bytes = 0;    // See CopyPlan::Share.
  std::uint64_t runs_after_ms = 0;  // Set by set_common_time().

  // The time at which the transaction runs, by this shard's clock.
  UnixMs run_time() const { return lock_time + static_cast<UnixMs>(runs_after_ms); }
};

// The grants of the shards that one transaction names, in the order of its shares.
using LockGrants = std::span<const LockGrant* const>;

struct RoundTrip {
  MonoTime sent_at{};
  MonoTime answered_at{};
};
ClockOffset clock_offset_of(const StepAnswer& grant, const RoundTrip& trip);

// Returns the amount to add to an expiry time of shard `from`, so that the key expires no earlier on shard
// `to`.
std::int64_t clock_shift_ms(const ClockOffset& from, const ClockOffset& to);

// Makes all shards that have granted their locks run the transaction at the same time, namely the time of the
// last lock. If any shard is below kLevelOfCommonTime, each shard uses the time of its own lock.
void set_common_time(std::span<LockGrant> grants);

// Adds `later_ms` to the expiry times of a key and its fields, and to the timestamps of a stream's consumers.
// A slot migration shifts the same times.
Result<void> shift_times_of(Store& store, std::string_view key, std::int64_t later_ms);

}  // namespace ringhold
