// Tracks when and how often keys were used. This file has the encodings of Entry::last_used, and the part of
// Store that converts the timestamps of long-idle keys to a coarser encoding before they wrap around.
#include <algorithm>
#include <cstdint>

#include "dataserver/store/store.h"

namespace ringhold {

namespace {

constexpr unsigned kUsePeriodBits = 16;
constexpr std::int64_t kUsePeriodMs = std::int64_t{1} << kUsePeriodBits;
constexpr unsigned kUseFormBits = 9;
constexpr std::uint32_t kUseFormMask = (1U << kUseFormBits) - 1;
constexpr std::uint32_t kCoarseUse = 1;
constexpr std::int64_t kFineWheelMs = std::int64_t{1} << 32U;
constexpr std::int64_t kCoarseWheelMs = kUsePeriodMs << (32U - kUseFormBits);
constexpr std::int64_t kIdleMaxMs = Entry::kDayMs * 365 * 15;
// A last use up to this far in the future is attributed to a clock that was ahead, and not to a wrap-around.
constexpr std::int64_t kUseAheadMaxMs = Entry::kDayMs / 24;
// After a sweep over all keys has begun, no time of last use can wrap around for this long.
constexpr std::int64_t kAgesValidMs = 9 * Entry::kDayMs;
static_assert(Entry::kFineIdleMaxMs + kAgesValidMs + kUseAheadMaxMs < kFineWheelMs);

}  // namespace

std::int64_t Entry::idle_ms(UnixMs now) const {
  const bool is_coarse = (last_used_ & kUseFormMask) == kCoarseUse;
  const std::int64_t wheel = is_coarse ? kCoarseWheelMs : kFineWheelMs;
  const std::int64_t used = is_coarse ? (last_used_ >> kUseFormBits) * kUsePeriodMs : last_used_;
  const std::int64_t idle = (now - used) & (wheel - 1);
  return idle >= wheel - kUseAheadMaxMs ? 0 : idle;
}

void Entry::set_last_use(UnixMs time, UnixMs now) {
  now - time <= kFineIdleMaxMs ? touch(time) : touch(std::max(time, now - kIdleMaxMs), 0);
}

void Entry::set_idle_s(std::int64_t seconds, UnixMs now) {
  set_last_use(now - std::min(seconds, kIdleMaxMs / 1000) * 1000, now);
}

void Entry::touch(UnixMs now, std::uint8_t frequency) {
  const auto time = static_cast<std::uint32_t>(frequency == 0 ? now >> (kUsePeriodBits - kUseFormBits) : now);
  last_used_ = (time & ~kUseFormMask) | std::uint32_t{frequency} << 1U | kHasFrequency;
}

std::uint8_t Entry::frequency(UnixMs now) const {
  const std::int64_t count = (last_used_ & kHasFrequency) != 0 ? last_used_ >> 1U & 0xFFU : kFirstFrequency;
  // Periods begin at fixed times, so that the count decays even for a key that is used in every period.
  const std::int64_t periods = (last_used_ % kUsePeriodMs + idle_ms(now)) / kUsePeriodMs;
  return static_cast<std::uint8_t>(count - std::min(count, periods));
}

void Store::age_key(Entry& entry, UnixMs now) const {
  const UnixMs used = ages_valid_until_ - entry.idle_ms(ages_valid_until_);
  if (now - used > Entry::kFineIdleMaxMs) entry.set_last_use(used, now);
}

void Store::restart_aging(UnixMs now) {
  ages_valid_until_ = now + kAgesValidMs;
  aging_.reset();
}

void Store::age_all_keys(UnixMs now) {
  if (ages_valid_until_ != 0) for_each_place([&](Slot /*slot*/, Place place) { age_key(*place.entry, now); });
  restart_aging(now);
}

void Store::age_slice(UnixMs now, std::size_t count) {
  age_keys(now);
  if (now < ages_valid_until_ - kAgesValidMs / 2) return;
  if (!aging_) aging_ = Aging{now, {}};
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): the entries are this store's own
  const auto age = [&](const Entry& entry) { age_key(const_cast<Entry&>(entry), now); };
  aging_->next = scan(aging_->next, count, age);
  if (aging_->next.slot >= kAllSlots) restart_aging(aging_->began);
}

void Store::count_all_uses(bool counts) {
  counts_all_uses_ = counts;
  count_uses_in(counted_);
}

void Store::count_uses_in(DatabaseSet databases) {
  counted_ = databases;
  has_rules_for_uses_ = counts_all_uses_ || counted_.any() || !touches_;
}

void Store::switch_touching() {
  touches_ = !touches_;
  count_uses_in(counted_);
}

// Increments the key's LFU counter with the same probability as Redis at its default lfu-log-factor: 100 uses
// give a count of about 10, and a million uses give 255.
Place Store::count_use(Place place, UnixMs now) {
  constexpr std::uint64_t kLogFactor = 10;
  if (!touches_) return place;
  if (!counts_uses()) {
    place.entry->touch(now);
    return place;
  }
  std::uint8_t frequency = place.entry->frequency(now);
  const auto above = static_cast<std::uint64_t>(std::max(frequency - Entry::kFirstFrequency, 0));
  if (frequency < UINT8_MAX && chance_.below(above * kLogFactor + 1) == 0) ++frequency;
  place.entry->touch(now, frequency);
  return place;
}

}  // namespace ringhold
