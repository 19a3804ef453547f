#include "dataserver/store/keyspace/deadline_marks.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>

#include "common/base/slot.h"
#include "dataserver/store/keyspace/tag_table.h"

namespace ringhold {

void DeadlineMarks::fit(Slot slot, std::size_t keys) {
  if (slot.value >= words_by_slot_.size()) words_by_slot_.resize(slot.value + std::size_t{1});
  Words& words = words_by_slot_[slot.value];
  const std::size_t wanted = std::min(std::bit_ceil(keys), std::size_t{1} << TagTable::kTagBits) / kWordCells;
  if (words.size() < wanted || words.size() > 2 * wanted) words = Words(wanted, UINT64_MAX);
}

void DeadlineMarks::clear(Slot slot, TagRange tags) {
  const unsigned bits = cell_bits(slot);
  Words& words = words_by_slot_[slot.value];
  for (std::uint64_t cell = (tags.first + (1U << bits) - 1) >> bits; cell < tags.end >> bits; ++cell)
    words[cell / kWordCells] &= ~(std::uint64_t{1} << (cell % kWordCells));
}

unsigned DeadlineMarks::cell_bits(Slot slot) const {
  const std::size_t cells = words_by_slot_[slot.value].size() * kWordCells;
  return TagTable::kTagBits - static_cast<unsigned>(std::countr_zero(cells));
}

// `skipped` is a word of the bits that are passed over.
std::uint64_t DeadlineMarks::first_unlike(Slot slot, TagRange tags, std::uint64_t skipped) const {
  if (tags.first == tags.end) return tags.end;
  const unsigned bits = cell_bits(slot);
  const Words& words = words_by_slot_[slot.value];
  const std::uint64_t first_cell = tags.first >> bits;
  const std::uint64_t last_word = ((tags.end - 1) >> bits) / kWordCells;
  std::uint64_t word = first_cell / kWordCells;
  std::uint64_t found = (words[word] ^ skipped) & (UINT64_MAX << (first_cell % kWordCells));
  while (found == 0 && word < last_word) found = words[++word] ^ skipped;
  if (found == 0) return tags.end;
  const std::uint64_t cell = word * kWordCells + static_cast<std::uint64_t>(std::countr_zero(found));
  return std::clamp(cell << bits, tags.first, tags.end);
}

}  // namespace ringhold
