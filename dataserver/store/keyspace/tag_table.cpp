#include "dataserver/store/keyspace/tag_table.h"

#include <algorithm>

#include "common/base/check.h"

namespace ringhold {

namespace {

// Buckets for which the bytes are exactly a size class.
std::uint32_t usable_size(std::uint64_t buckets) {
  return static_cast<std::uint32_t>(malloc_class(buckets * sizeof(TagTable::Bucket)) /
                                    sizeof(TagTable::Bucket));
}

}  // namespace

TagTable::Bucket TagTable::address_bits(const void* item) {
  const auto address = reinterpret_cast<std::uintptr_t>(item);
  const Bucket bits = address >> kAlignmentBits;
  // User space does not have more bits unless a program asks for them.
  INVARIANT((address & ((1U << kAlignmentBits) - 1)) == 0 && bits < kAddressMask);
  return bits;
}

TagTable::Bucket* TagTable::first_from(std::uint64_t tag) const {
  if (count_ == 0) return nullptr;
  Bucket* bucket = occupied_from(home(tag));
  while (bucket != nullptr && tag_of(*bucket) < tag) bucket = next(bucket);
  return bucket;
}

std::span<TagTable::Bucket> TagTable::read_ahead_tags(TagRange tags) const {
  const auto [first, end] = tags;
  if (count_ == 0 || first == end) return {};
  Bucket* const stop = buckets_ + size_;
  Bucket* begin = buckets_ + home(first);
  while (begin != stop && *begin < first << kAddressBits) ++begin;
  // Adding 1 turns an empty bucket into 0, so that one comparison passes over those, too.
  const Bucket greatest = (end - 1) << kAddressBits | kAddressMask;
  Bucket* at = begin;
  for (; at != stop && *at + 1 <= greatest; ++at) __builtin_prefetch(item_of(*at));
  return {begin, at};
}

void* TagTable::nth_between(std::uint64_t low, std::uint64_t high, std::size_t index) const {
  const Bucket least = low << kAddressBits;
  const Bucket greatest = high << kAddressBits | (kAddressMask - 1);
  const std::size_t last_home = home(high);
  // No empty bucket lies between an item and its home.
  const auto is_beyond = [&](std::size_t at) {
    return at >= size_ || (at >= last_home && buckets_[at] > greatest);
  };
  // Most random indexes are too high, which one bucket shows.
  if (is_beyond(home(low) + index)) return nullptr;
  for (std::size_t at = home(low); !is_beyond(at); ++at) {
    if (buckets_[at] >= least && buckets_[at] <= greatest && index-- == 0) return item_of(buckets_[at]);
  }
  return nullptr;
}

// Puts a bucket where it belongs, those behind it moving up; null if they run over the end, then the table
// has grown and the place is another.
TagTable::Bucket* TagTable::put(CountedHeap& heap, std::uint32_t at, Bucket bucket) {
  std::uint32_t gap = at;
  while (gap < size_ && buckets_[gap] != kEmpty) ++gap;
  if (gap == size_) {
    grow(heap);
    return nullptr;
  }
  std::copy_backward(buckets_ + at, buckets_ + gap, buckets_ + gap + 1);
  buckets_[at] = bucket;
  ++count_;
  return buckets_ + at;
}

void TagTable::erase(CountedHeap& heap, Bucket* bucket) {
  auto hole = static_cast<std::uint32_t>(bucket - buckets_);
  for (std::uint32_t i = hole + 1; i < size_ && buckets_[i] != kEmpty && home(tag_of(buckets_[i])) < i; ++i) {
    buckets_[hole] = buckets_[i];
    hole = i;
  }
  buckets_[hole] = kEmpty;
  --count_;
  if (count_ == 0) {
    clear(heap);
  } else if (size_ > 8 && count_ < size_ / 3) {
    rebuild(heap, count_ + count_ / 2);
  }
}

void TagTable::clear(CountedHeap& heap) {
  if (buckets_ != nullptr) heap.release_apart(buckets_, bytes());
  *this = {};
}

// Whether all items find a place in a table of `size` buckets.
bool TagTable::fits(std::span<const Bucket> items, std::uint32_t size) {
  const std::uint64_t homes = homes_in(size);
  std::uint64_t end = 0;
  for (const Bucket item : items) {
    if (item != kEmpty) end = std::max(end, (tag_of(item) * homes) >> kTagBits) + 1;
  }
  return end <= size;
}

void TagTable::build(CountedHeap& heap, std::span<const Bucket> items, std::uint64_t size) {
  size_ = usable_size(size);
  while (!fits(items, size_)) size_ = usable_size(size_ + size_ / 4 + 1ULL);
  homes_ = homes_in(size_);
  buckets_ = static_cast<Bucket*>(heap.allocate_apart(bytes()));
  std::fill_n(buckets_, size_, kEmpty);
  std::uint32_t end = 0;
  for (const Bucket item : items) {
    if (item == kEmpty) continue;
    end = std::max(end, home(tag_of(item)));
    buckets_[end++] = item;
    ++count_;
  }
}

void TagTable::rebuild(CountedHeap& heap, std::uint32_t size) {
  TagTable rebuilt;
  rebuilt.build(heap, {buckets_, size_}, size);
  clear(heap);
  *this = rebuilt;
}

void TagTable::assign(CountedHeap& heap, std::span<const Bucket> items) {
  INVARIANT(empty());
  if (!items.empty()) build(heap, items, items.size() + items.size() * 3 / 8 + 1);
}

TagTable::Detached TagTable::detach() {
  const Detached detached{buckets_, size_};
  *this = {};
  return detached;
}

}  // namespace ringhold
