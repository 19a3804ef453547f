#include "dataserver/slot_copy.h"

#include <algorithm>
#include <utility>

#include "common/base/limits.h"
#include "common/base/slot.h"

namespace ringhold {

namespace {

// Keys that are looked at together.
constexpr std::size_t kStep = 64;

}  // namespace

void SlotCopy::Piece::put_into(Arrival& arrival) const {
  arrival.begins_again = begins_again;
  for (const NamedKey& key : gone) arrival.gone.push_back({key.database, key.name});
  arrival.entries = keys.entries;
  arrival.part = keys.part;
}

SlotCopy::SlotCopy(Store& store, const SlotSet& slots) : store_(store), slots_(slots) {
  go_to_slot(0);
  store_.watch(this);
}

void SlotCopy::go_to_slot(std::uint32_t from) {
  while (from < kAllSlots && !slots_[unit_of(Slot{static_cast<std::uint16_t>(from)})]) ++from;
  position_ = {from, 0};
}

void SlotCopy::on_change(const HashedKey& key) {
  if (slots_[unit_of(key.slot)] && ScanPosition::of(key.slot.value, key.order) < position_)
    changed_.insert({database_of(key.slot), std::string(key.bytes)});
}

// There may be keys left in other databases.
void SlotCopy::on_flush() {
  packer_.clear();
  skipped_.clear();
  changed_.clear();
  go_to_slot(0);
  packs_changed_ = false;
  begins_again_ = true;
}

SlotCopy::Piece SlotCopy::next(UnixMs log_time) {
  Piece piece;
  piece.begins_again = std::exchange(begins_again_, false);
  while (!packer_.is_full() && !has_packed_all())
    skipped_.empty() ? walk_some(log_time) : pack_skipped(log_time);
  if (!packer_.is_full()) pack_changed(piece, log_time);
  if (!packer_.empty()) piece.keys = packer_.take();
  left_before_ = std::exchange(left_, changed_.size());
  return piece;
}

void SlotCopy::walk_some(UnixMs log_time) {
  const std::uint32_t slot = position_.slot;
  const Database database = database_of(Slot{static_cast<std::uint16_t>(slot)});
  const auto pack = [&](const Entry& entry) {
    packer_.is_full() ? skipped_.push_back({database, std::string(entry.key())})
                      : packer_.add(entry, database, log_time);
  };
  position_ = store_.scan(position_, kStep, pack, slot + 1);
  if (position_.slot != slot) go_to_slot(slot + 1);
}

// It was never sent, so it does not matter whether it has changed or gone.
void SlotCopy::pack_skipped(UnixMs log_time) {
  const NamedKey& key = skipped_.back();
  changed_.erase(key);
  if (const Entry* entry = peek(key); entry != nullptr) packer_.add(*entry, key.database, log_time);
  skipped_.pop_back();
}

void SlotCopy::pack_changed(Piece& piece, UnixMs log_time) {
  packs_changed_ = true;
  std::size_t bytes = 0;
  while (!packer_.is_full() && !changed_.empty() && bytes < limits::kMovePieceBytes) {
    const NamedKey key = std::move(changed_.extract(changed_.begin()).value());
    if (const Entry* entry = peek(key); entry != nullptr) {
      packer_.add(*entry, key.database, log_time);
    } else {
      bytes += key.name.size();
      piece.gone.push_back(key);
    }
  }
}

bool SlotCopy::is_nearly_done() const {
  if (!is_walked() || !packer_.empty() || changed_.size() > limits::kMoveChangedMax) return false;
  std::uint64_t bytes = 0;
  for (const NamedKey& key : changed_) {
    if (const Entry* entry = peek(key); entry != nullptr) bytes += entry->bytes();
  }
  return bytes <= limits::kMoveChangedBytesMax;
}

std::optional<std::size_t> SlotCopy::pieces_to_catch_up() const {
  if (left_ <= limits::kMoveChangedMax) return 0;
  if (left_ >= left_before_) return std::nullopt;
  return (left_ - limits::kMoveChangedMax - 1) / (left_before_ - left_) + 1;
}

}  // namespace ringhold
