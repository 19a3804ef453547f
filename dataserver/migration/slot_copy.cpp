#include "dataserver/migration/slot_copy.h"

#include <limits>
#include <utility>

#include "common/base/limits.h"
#include "common/base/slot.h"
#include "dataserver/store/types/stream/stream_value.h"

namespace ringhold {

namespace {

// The number of keys to scan at a time.
constexpr std::size_t kKeysPerScan = 64;

}  // namespace

void SlotCopy::Piece::put_into(Arrival& arrival) const {
  arrival.begins_again = begins_again;
  for (const NamedKey& key : gone) arrival.gone.push_back({key.database, key.name});
  arrival.entries = keys.entries;
  arrival.part = keys.part;
  arrival.edits = edits;
}

SlotCopy::SlotCopy(Store& store, const SlotSet& slots) : store_(store), slots_(slots) {
  go_to_slot(0);
  store_.observe(*this, kChanges);
}

void SlotCopy::go_to_slot(std::uint32_t from) {
  while (from < kAllSlots && !is_moving(from)) ++from;
  position_ = {from, 0};
}

void SlotCopy::before_change(const HashedKey& key) {
  if (!was_scanned(key)) return;
  NamedKey name{database_of(key.slot), std::string(key.bytes)};
  followed_.forget(name);
  changed_keys_.insert(std::move(name));
}

ValueEdits* SlotCopy::before_edit(const HashedKey& key) {
  if (!was_scanned(key)) return nullptr;
  ValueEdits* edits = followed_.edits_of({database_of(key.slot), std::string(key.bytes)});
  if (edits == nullptr) before_change(key);
  return edits;
}

// If the flush leaves some of the moving keys, the flushed keys are deleted one by one at the receiver. There
// are few of them, because an unsharded database moves together with others only up to
// limits::move_bytes_max.
void SlotCopy::before_flush(std::uint32_t first, std::uint32_t end) {
  bool loses_keys = false;
  bool keeps_keys = false;
  for (std::uint32_t slot = 0; slot < kAllSlots; ++slot) {
    if (is_moving(slot) && store_.slot_size(Slot{static_cast<std::uint16_t>(slot)}) > 0)
      (slot >= first && slot < end ? loses_keys : keeps_keys) = true;
  }
  if (!loses_keys) return;
  if (!keeps_keys) return begin_again();
  for (std::uint32_t slot = first; slot < end && slot <= position_.slot; ++slot) {
    if (!is_moving(slot)) continue;
    const Database database = database_of(Slot{static_cast<std::uint16_t>(slot)});
    const auto visit = [&](const Entry& entry) { before_change(store_.hash(entry.key(), database)); };
    store_.scan({slot, 0}, std::numeric_limits<std::size_t>::max(), visit, slot + 1);
  }
}

// After the flush there is nothing left to scan. Every key that is created from now on counts as a change.
void SlotCopy::begin_again() {
  packer_.clear();
  split_key_.reset();
  followed_.clear();
  skipped_keys_.clear();
  changed_keys_.clear();
  go_to_slot(kAllSlots);
  packs_changed_ = false;
  begins_again_ = true;
}

SlotCopy::Piece SlotCopy::next(UnixMs log_time) {
  Piece piece;
  piece.begins_again = std::exchange(begins_again_, false);
  while (!packer_.is_full() && !has_packed_all())
    skipped_keys_.empty() ? scan_some_keys(log_time) : pack_skipped(log_time);
  if (!packer_.is_full()) pack_changed(piece, log_time);
  if (!packer_.empty()) piece.keys = packer_.take();
  if (packer_.empty()) split_key_.reset();
  const std::size_t edit_bytes_max = limits::move_piece_bytes * limits::kMoveEditPieces;
  piece.edits = followed_.take(edit_bytes_max, split_key_);
  has_unsent_edits_ = piece.edits.size() >= edit_bytes_max;
  previous_changed_count_ = std::exchange(last_changed_count_, changed_keys_.size());
  return piece;
}

void SlotCopy::pack(const Entry& entry, Database database, UnixMs log_time) {
  packer_.add(entry, database, log_time);
  if (packer_.has_parts()) split_key_ = {database, std::string(entry.key())};
  followed_.follow(entry, database);
}

void SlotCopy::scan_some_keys(UnixMs log_time) {
  const std::uint32_t slot = position_.slot;
  const Database database = database_of(Slot{static_cast<std::uint16_t>(slot)});
  const auto visit = [&](const Entry& entry) {
    packer_.is_full() ? skipped_keys_.push_back({database, std::string(entry.key())})
                      : pack(entry, database, log_time);
  };
  position_ = store_.scan(position_, kKeysPerScan, visit, slot + 1);
  if (position_.slot != slot) go_to_slot(slot + 1);
}

// The key was never sent, so an earlier change or deletion does not matter.
void SlotCopy::pack_skipped(UnixMs log_time) {
  const NamedKey& key = skipped_keys_.back();
  changed_keys_.erase(key);
  if (const Entry* entry = peek(key); entry != nullptr) pack(*entry, key.database, log_time);
  skipped_keys_.pop_back();
}

void SlotCopy::pack_changed(Piece& piece, UnixMs log_time) {
  packs_changed_ = true;
  std::size_t bytes = 0;
  while (!packer_.is_full() && !changed_keys_.empty() && bytes < limits::move_piece_bytes) {
    const NamedKey key = std::move(changed_keys_.extract(changed_keys_.begin()).value());
    if (const Entry* entry = peek(key); entry != nullptr) {
      pack(*entry, key.database, log_time);
    } else {
      bytes += key.name.size();
      piece.gone.push_back(key);
    }
  }
}

bool SlotCopy::is_nearly_done() const {
  return has_scanned_all() && packer_.empty() && changed_keys_.size() <= limits::move_changed_max &&
         changed_bytes() <= limits::move_changed_bytes_max;
}

std::size_t SlotCopy::changed_bytes() const {
  std::size_t bytes = followed_.bytes();
  for (const NamedKey& key : changed_keys_) {
    if (const Entry* entry = peek(key); entry != nullptr) bytes += expanded_bytes(*entry);
  }
  return bytes;
}

std::optional<std::size_t> SlotCopy::pieces_to_catch_up() const {
  if (last_changed_count_ <= limits::move_changed_max) return 0;
  if (last_changed_count_ >= previous_changed_count_) return std::nullopt;
  return (last_changed_count_ - limits::move_changed_max - 1) /
             (previous_changed_count_ - last_changed_count_) +
         1;
}

}  // namespace ringhold
