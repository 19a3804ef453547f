// How far the clocks of a transaction's shards are apart, and how a value gets from one clock to another.
// README.md#clocks has the rules. Pure.
#pragma once

#include <span>
#include <string_view>

#include "common/base/result.h"
#include "common/reactor/clock.h"
#include "dataserver/replica/transaction_steps.h"
#include "dataserver/store/store.h"

namespace ringhold {

// The bounds of a shard's time minus the home's monotonic clock.
struct ClockOffset {
  std::int64_t least_ms = 0;
  std::int64_t most_ms = 0;
};

// The answer to a LOCK, with what its round trip has shown.
struct LockGrant : StepAnswer {
  ClockOffset clock;
  bool lacks_copies = false;        // they have to be fetched, and `copy_sizes` is complete
  std::uint64_t freed_bytes = 0;    // see CopyPlan
  std::uint64_t runs_after_ms = 0;  // see set_common_time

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

// What to add to a deadline at the shard `from`, so that it comes no earlier at the shard `to`.
std::int64_t clock_shift_ms(const ClockOffset& from, const ClockOffset& to);

// Makes all shards that have granted their locks run at one time: that of the last lock. If one of them is
// below kLevelOfCommonTime, each runs at the time of its own lock.
void set_common_time(std::span<LockGrant> grants);

// Adds to the deadlines of a key and its fields, and to the times of a stream's consumers, as a move does.
Result<void> shift_times_of(Store& store, std::string_view key, std::int64_t later_ms);

}  // namespace ringhold
