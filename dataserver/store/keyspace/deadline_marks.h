// DeadlineMarks lets a volatile eviction policy skip the parts of a slot in which no key has a deadline.
//
// The hash tags of a slot (see TagTable) are divided into equal cells of about one key, with one bit each. A
// cell that has a key with a deadline is always marked. Another cell may be marked, too, until the
// EvictionSampler has looked at it. Only a slot that the sampler has asked for has bits: between 1 and 4 for
// each key, and at most 128 KiB. They never affect the result of a command, and are not counted as memory of
// the keys. The Store owns them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "common/base/slot.h"
#include "dataserver/store/keyspace/tag_table.h"

namespace ringhold {

class DeadlineMarks {
 public:
  // A slot with fewer keys cannot be divided.
  static constexpr std::size_t kKeysMin = 64;

  // If the slot has no cells yet, or its number of keys has changed considerably, it is divided anew, and all
  // its cells are marked. Precondition: keys >= kKeysMin.
  void fit(Slot slot, std::size_t keys);
  void forget(Slot slot) {
    if (is_divided(slot)) words_by_slot_[slot.value] = Words();
  }
  // Records that a key with this tag has a deadline.
  void mark(Slot slot, std::uint64_t tag) {
    if (!is_divided(slot)) return;
    const std::uint64_t cell = tag >> cell_bits(slot);
    words_by_slot_[slot.value][cell / kWordCells] |= std::uint64_t{1} << (cell % kWordCells);
  }

  // The following functions require a divided slot.
  // Return the first of these tags whose cell is marked, or is not; `tags.end` if there is none.
  std::uint64_t first_marked(Slot slot, TagRange tags) const { return first_unlike(slot, tags, 0); }
  std::uint64_t first_unmarked(Slot slot, TagRange tags) const {
    return first_unlike(slot, tags, UINT64_MAX);
  }
  // Clears the cells that lie wholly within the range. The caller marks its keys with a deadline again.
  void clear(Slot slot, TagRange tags);

 private:
  using Words = std::vector<std::uint64_t>;
  static constexpr std::uint64_t kWordCells = 64;

  bool is_divided(Slot slot) const {
    return slot.value < words_by_slot_.size() && !words_by_slot_[slot.value].empty();
  }
  // A cell has 2^cell_bits tags.
  unsigned cell_bits(Slot slot) const;
  std::uint64_t first_unlike(Slot slot, TagRange tags, std::uint64_t skipped) const;

  // The number of words of a slot is 0 or a power of two.
  std::vector<Words> words_by_slot_;
};

}  // namespace ringhold
