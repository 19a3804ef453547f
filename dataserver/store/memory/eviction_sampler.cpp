#include "dataserver/store/memory/eviction_sampler.h"

#include <algorithm>

#include "common/base/bug.h"
#include "dataserver/store/memory/eviction_rank.h"
#include "dataserver/store/memory/evictor.h"

namespace ringhold {

namespace {

// The length of one key on the imaginary line along which keys are sampled (see eviction_sampler.h). In a
// slot with n keys, each hash tag therefore has the length n.
constexpr std::uint64_t kKeyLength = std::uint64_t{1} << TagTable::kTagBits;

// A window is a series of neighbouring keys that are sampled together. With 32 samples for each evicted key,
// idle keys are found fast enough as long as they are about 3% of all keys. Finding a window costs as much as
// reading a dozen keys, so more and shorter windows would not pay.
constexpr std::uint64_t kWindowKeys = 16;
constexpr int kWindowsPerVictim = 2;
// Sampling for one eviction stops after this many keys have been examined. This happens only under a volatile
// policy when most keys have no expiry.
constexpr std::int64_t kLooksPerVictim = 128;
// Sampling pauses after about this many keys of one slot, to check whether its work budget is used up.
constexpr std::uint64_t kLooksAtOnce = 1024;
// If a slot has this many keys for each evictable one, finding those by their marks is faster than reading all.
constexpr std::uint64_t kSparseRatio = 8;

// 2^64 divided by the golden ratio. Its multiples are spread more evenly than random numbers (Knuth, The Art
// of Computer Programming, 6.4), so each part of the line gets its windows at regular intervals.
constexpr std::uint64_t kGoldenStep = 0x9E3779B97F4A7C15U;

std::uint64_t sampled_rank(const Entry& entry, EvictionPolicy policy, UnixMs now, RandomSequence& chance) {
  const std::uint64_t rank = eviction_rank(entry, policy, now, chance);
  return broken("newest-evicted") ? kEvictionRankMax - rank : rank;
}

}  // namespace

std::int64_t EvictionSampler::looks_for(std::size_t victims) {
  constexpr std::size_t kSpareVictims = 64;
  return static_cast<std::int64_t>(std::min<std::size_t>(victims, UINT32_MAX) + kSpareVictims) *
         kLooksPerVictim;
}

std::optional<EvictionSampler::Victim> EvictionSampler::next_victim(Slice& slice) {
  const std::uint64_t keys = store_.evictor().evictable(evictable_);
  while (keys > 0 && take_samples(slice, keys)) {
    while (const auto candidate = pool_.take()) {
      if (auto victim = confirm(slice, *candidate)) return victim;
    }
  }
  return std::nullopt;
}

// Samples keys for one eviction, out of `keys` evictable keys. Returns false if the work budget in `slice` is
// used up first.
[[gnu::flatten]] bool EvictionSampler::take_samples(Slice& slice, std::uint64_t keys) {
  __extension__ using Wide = unsigned __int128;
  const std::uint64_t line = keys * kKeyLength;
  const std::int64_t enough_at = slice.looks_left - kLooksPerVictim;
  // If there are no more keys than would be sampled anyway, examine them all.
  const bool is_short = keys <= kWindowKeys * kWindowsPerVictim;
  for (int window = 0; window < (is_short ? 1 : kWindowsPerVictim) && slice.looks_left > enough_at;
       ++window) {
    if (window_length_left_ == 0) {
      window_start_ += kGoldenStep;
      position_ = static_cast<std::uint64_t>((Wide{window_start_} * line) >> 64U);
      window_length_left_ = is_short ? line : kWindowKeys * kKeyLength;
    }
    while (window_length_left_ > 0) {
      if (slice.looks_left <= 0) return false;
      if (position_ >= line) position_ = 0;
      // Passing a constant gives the default policy its own copy of the loop, which does not test the policy
      // at each key.
      if (evictable_.policy == EvictionPolicy::kAllKeysLru) {
        walk_window(slice, EvictionPolicy::kAllKeysLru);
      } else {
        walk_window(slice, evictable_.policy);
      }
    }
  }
  return true;
}

// Samples neighbouring keys until the sample is complete, the work budget is used up, or a database ends.
void EvictionSampler::walk_window(Slice& slice, EvictionPolicy policy) {
  const bool is_any = evicts_any_key(policy);
  const OccupiedSlots& slots = is_any ? store_.occupied_ : store_.slots_with_deadlines();
  const auto keys_in = [&](std::uint32_t slot) -> std::uint64_t {
    return is_any ? store_.slots_[slot].table.count() : store_.deadlines_[slot].count;
  };
  std::uint64_t index = position_ / kKeyLength;
  std::uint32_t slot = slots.locate(databases(), index, keys_in);
  const std::uint32_t end = end_slot(database_of(Slot{static_cast<std::uint16_t>(slot)}));
  // The position within the slot's part of the line.
  std::uint64_t offset = index * kKeyLength + position_ % kKeyLength;
  std::uint64_t left = window_length_left_;
  while (slot < end && left > 0 && slice.looks_left > 0) {
    const std::uint64_t keys = keys_in(slot);
    const std::uint64_t slot_length = keys * kKeyLength;
    const std::uint64_t table_keys = store_.slots_[slot].table.count();
    std::uint64_t length = std::min(left, slot_length - offset);
    if (!is_any && table_keys >= std::max<std::uint64_t>(DeadlineMarks::kKeysMin, keys * kSparseRatio)) {
      const TagRange tags{offset / keys, (offset + length) / keys};
      const std::uint64_t reached = sample_marked(slice, policy, slot, tags);
      if (reached < tags.end) length = reached * keys - offset;
    } else {
      if (table_keys > kLooksAtOnce) length = std::min(length, slot_length * kLooksAtOnce / table_keys + 1);
      // Sampling a whole slot is the usual case, and needs no division.
      const bool is_whole = length == slot_length;
      const TagRange tags =
          is_whole ? TagRange{0, kKeyLength} : TagRange{offset / keys, (offset + length) / keys};
      sample_tags</*kRenewsMarks=*/false>(slice, policy, slot, tags);
    }
    left -= length;
    offset += length;
    if (offset < slot_length) continue;
    offset = 0;
    slot = slots.next(slot + 1, end);
  }
  position_ += window_length_left_ - left;
  window_length_left_ = left;
}

// Samples the marked cells among `tags` until the work budget is used up. Returns the tag at which to continue.
// That is after `tags.first` unless the range is empty. Precondition: some budget is left.
[[gnu::noinline]] std::uint64_t EvictionSampler::sample_marked(Slice& slice, EvictionPolicy policy,
                                                               std::uint32_t slot, TagRange tags) {
  const Slot marked_slot{static_cast<std::uint16_t>(slot)};
  const std::uint64_t table_keys = store_.slots_[slot].table.count();
  const std::uint64_t tags_at_once = std::max<std::uint64_t>(kKeyLength * kLooksAtOnce / table_keys, 1);
  DeadlineMarks& marks = store_.marks_;
  marks.fit(marked_slot, table_keys);
  while (tags.first < tags.end && slice.looks_left > 0) {
    const std::uint64_t first = marks.first_marked(marked_slot, tags);
    const TagRange run{first,
                       marks.first_unmarked(marked_slot, {first, std::min(tags.end, first + tags_at_once)})};
    marks.clear(marked_slot, run);
    sample_tags</*kRenewsMarks=*/true>(slice, policy, slot, run);
    tags.first = run.end;
  }
  return tags.first;
}

template <bool kRenewsMarks>
void EvictionSampler::sample_tags(Slice& slice, EvictionPolicy policy, std::uint32_t slot, TagRange tags) {
  const UnixMs now = slice.now;
  std::int64_t looks = 1;  // Accessing the table is charged like examining one key.
  for (const EntryTable::Bucket bucket : store_.slots_[slot].table.read_ahead_tags(tags)) {
    if (!EntryTable::occupied(bucket)) continue;
    ++looks;
    const Entry& entry = *EntryTable::entry_of(bucket);
    if (!may_evict(entry, policy)) continue;
    if constexpr (kRenewsMarks)
      store_.marks_.mark(Slot{static_cast<std::uint16_t>(slot)}, TagTable::tag_of(bucket));
    const std::uint64_t rank = sampled_rank(entry, policy, now, store_.chance_);
    if (pool_.admits(rank) && !is_excluded(slice, slot, entry))
      pool_.add({rank, slot, static_cast<std::uint32_t>(TagTable::tag_of(bucket))});
  }
  slice.looks_left -= looks;
}

// Returns the candidate's key, unless the key is gone, is no longer evictable, or has a lower rank by now.
std::optional<EvictionSampler::Victim> EvictionSampler::confirm(const Slice& slice,
                                                                const EvictionPool::Candidate& candidate) {
  const Slot slot{static_cast<std::uint16_t>(candidate.slot)};
  if (!databases().has(database_of(slot))) return std::nullopt;
  const EvictionPolicy policy = evictable_.policy;
  const bool is_random =
      policy == EvictionPolicy::kAllKeysRandom || policy == EvictionPolicy::kVolatileRandom;
  const EntryTable& table = store_.slots_[slot.value].table;
  for (EntryTable::Bucket& bucket : table.read_ahead_tags({candidate.tag, candidate.tag + 1})) {
    if (!EntryTable::occupied(bucket)) continue;
    Entry& entry = *EntryTable::entry_of(bucket);
    if (!may_evict(entry, policy) || is_excluded(slice, slot.value, entry)) continue;
    if (is_random || sampled_rank(entry, policy, slice.now, store_.chance_) >= candidate.rank)
      return Victim{{entry.key(), slot, EntryTable::order_of(bucket, store_.seed(slot))}, {&entry, &bucket}};
  }
  return std::nullopt;
}

bool EvictionSampler::is_excluded(const Slice& slice, std::uint32_t slot, const Entry& entry) const {
  return store_.stopped_.has_key(entry.key(), Slot{static_cast<std::uint16_t>(slot)}) ||
         (slice.picked != nullptr && slice.picked->contains(&entry));
}

DatabaseSet EvictionSampler::databases() const {
  return DatabaseSet(evictable_.database ? std::uint64_t{1} << evictable_.database->number
                                         : ~store_.evictor().spared().bits());
}

}  // namespace ringhold
