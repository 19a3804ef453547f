#include "dataserver/transactions/clock_offset.h"

#include <algorithm>

#include "common/base/bug.h"
#include "dataserver/backup/apply_edits.h"
#include "dataserver/backup/field_items.h"
#include "dataserver/backup/stream_items.h"
#include "dataserver/backup/value_items.h"

namespace ringhold {

ClockOffset clock_offset_of(const StepAnswer& grant, const RoundTrip& trip) {
  const auto ms_of = [](MonoTime time) {
    return std::chrono::floor<std::chrono::milliseconds>(time.time_since_epoch()).count();
  };
  // Each bound is computed from three times that were truncated to milliseconds.
  constexpr std::int64_t kRoundingMs = 2;
  const UnixMs answered = grant.lock_time + static_cast<std::int64_t>(grant.answered_after_ms);
  const UnixMs arrived = answered - static_cast<std::int64_t>(grant.took_ms);
  return {answered - ms_of(trip.answered_at) - kRoundingMs, arrived - ms_of(trip.sent_at) + kRoundingMs};
}

std::int64_t clock_shift_ms(const ClockOffset& from, const ClockOffset& to) {
  const std::int64_t least = to.least_ms - from.most_ms;
  const std::int64_t most = to.most_ms - from.least_ms;
  if (least > limits::kSameClockMax.count() || most < -limits::kSameClockMax.count()) return most;
  // The clocks may agree, in which case an absolute expiry time must not change. But a slow answer can hide a
  // real difference, so any uncertainty beyond kClockSkewMax is added.
  return std::max<std::int64_t>(most - limits::kClockSkewMax.count(), 0);
}

// If two clocks differ, the last lock is assumed to have happened as early as the round trips allow. This
// ensures that a key which is alive on one shard is still alive after its expiry has been shifted to another.
void set_common_time(std::span<LockGrant> grants) {
  const auto is_granted = [](const LockGrant& grant) { return grant.verdict == StepVerdict::kDone; };
  if (broken("parts-at-own-times")) return;
  for (LockGrant& own : grants) {
    for (const LockGrant& other : grants) {
      if (&other == &own || !is_granted(own) || !is_granted(other)) continue;
      const UnixMs time = other.lock_time - clock_shift_ms(own.clock, other.clock);
      if (time > own.run_time()) own.runs_after_ms = static_cast<std::uint64_t>(time - own.lock_time);
    }
  }
}

// The key is looked up at time 0, so that nothing expires while the expiry times are being adjusted.
Result<void> shift_times_of(Store& store, std::string_view key, std::int64_t later_ms) {
  const HashedKey hashed = store.hash(key);
  Place place = store.find(hashed, 0, Use::kLook);
  if (!place) return {};
  const UnixMs deadline = place.entry->deadline();
  const ItemForm form{place.entry->type(), place.entry->has_field_deadlines()};
  if (form.has_field_deadlines || form.type == ValueType::kStream) {
    std::vector<std::string> items;
    visit_items(*place.entry, [&items](std::string_view item) { items.emplace_back(item); });
    form.has_field_deadlines ? shift_field_deadlines(items, later_ms) : shift_stream_times(items, later_ms);
    store.erase(hashed, place);
    while (store.free_slice(limits::free_slice_entries)) {
    }
    const std::uint64_t value_bytes_max = store.options().value_bytes_max;
    store.set_value_bytes_max(limits::kStringBytesMax);
    Result<void> added = add_items(store, form, key, items, 0);
    store.set_value_bytes_max(value_bytes_max);
    if (!added) return added;
    place = store.find(hashed, 0, Use::kLook);
  }
  if (deadline != kNoDeadline)
    store.set_deadline(hashed, place, shifted_deadline(deadline, later_ms, kOwnLevel));
  return {};
}

}  // namespace ringhold
