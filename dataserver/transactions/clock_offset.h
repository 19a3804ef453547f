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

// Lower and upper bounds on the difference between a shard's clock and the coordinator's monotonic clock.
struct ClockOffset {
  std::int64_t least_ms = 0;
  std::int64_t most_ms = 0;
};

// A shard's answer to a LOCK request, together with what the coordinator has derived from that answer.
struct LockGrant : StepAnswer {
  ClockOffset clock;  // The offset of the shard's clock.
  // True if the answer came without the copies of the keys, which still have to be fetched. In that case
  // `copy_sizes` lists every key.
  bool lacks_copies = false;
  // The earliest moment, by the coordinator's clock, at which the shard can have granted the lock.
  MonoTime granted_after{};
  // The number of pages of copies that have been fetched from the shard.
  std::uint64_t pages_sent = 0;
  // The number of bytes that the shard will free because the transaction replaces its keys. See
  // CopyPlan::Share.
  std::uint64_t freed_bytes = 0;
  // The delay between this shard's lock and the time at which the transaction runs. Set by set_common_time().
  std::uint64_t runs_after_ms = 0;

  // The time at which the transaction runs, by this shard's clock.
  UnixMs run_time() const { return lock_time + static_cast<UnixMs>(runs_after_ms); }
};

// The LOCK answers of the shards that one transaction uses, in the order of TransactionPlan::shares.
using LockGrants = std::span<const LockGrant* const>;

// When the coordinator sent a LOCK request, and when it received the answer.
struct RoundTrip {
  MonoTime sent_at{};
  MonoTime answered_at{};
};
// Estimates the offset of a shard's clock from the shard's answer to a LOCK request.
ClockOffset clock_offset_of(const StepAnswer& grant, const RoundTrip& trip);

// Returns the amount to add to an expiry time of shard `from`, so that the key expires no earlier on shard
// `to`.
std::int64_t clock_shift_ms(const ClockOffset& from, const ClockOffset& to);

// Makes all shards that have granted their locks run the transaction at the same time, namely the time of the
// last lock.
void set_common_time(std::span<LockGrant> grants);

// Adds `later_ms` to the expiry times of a key and its fields, and to the timestamps of a stream's consumers.
// A slot migration shifts the same times.
Result<void> shift_times_of(Store& store, std::string_view key, std::int64_t later_ms);

}  // namespace ringhold
