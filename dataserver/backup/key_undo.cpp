#include "dataserver/backup/key_undo.h"

#include <algorithm>
#include <bit>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "dataserver/backup/restorer.h"

namespace ringhold {

namespace {

// Up to this many keys are searched one by one.
constexpr std::size_t kUnindexedKeysMax = 16;

std::uint32_t hash_of(const HashedKey& key) {
  constexpr std::uint64_t kGoldenRatio = 0x9e3779b97f4a7c15;
  return static_cast<std::uint32_t>((key.order.value + key.slot.value) * kGoldenRatio >> 32U);
}

}  // namespace

bool KeyUndo::has(const HashedKey& key) const {
  const std::uint32_t hash = hash_of(key);
  const auto is_key = [&](const SavedKey& saved) {
    return saved.hash == hash && saved.slot == key.slot && saved.entry->key() == key.bytes;
  };
  if (index_.empty()) return std::ranges::any_of(keys_, is_key);
  const std::size_t mask = index_.size() - 1;
  for (std::size_t at = hash & mask; index_[at] != 0; at = (at + 1) & mask) {
    if (is_key(keys_[index_[at] - 1])) return true;
  }
  return false;
}

void KeyUndo::add_to_index(std::size_t position) {
  const std::size_t mask = index_.size() - 1;
  std::size_t at = keys_[position].hash & mask;
  while (index_[at] != 0) at = (at + 1) & mask;
  index_[at] = static_cast<std::uint32_t>(position + 1);
}

void KeyUndo::save(const HashedKey& key, const Entry* entry) {
  const Kind kind = entry == nullptr                      ? Kind::kAbsent
                    : entry->payload() == Payload::kTable ? Kind::kLarge
                                                          : Kind::kCopied;
  const Entry::Head head{key.bytes, key.order, entry == nullptr ? kNoDeadline : entry->deadline()};
  keys_.reserve(kUnindexedKeysMax);
  keys_.push_back({kind == Kind::kCopied ? Entry::copy(heap_, head, *entry, store_.seed(key.slot))
                                         : Entry::create_string(heap_, head, StringValue::raw("")),
                   hash_of(key), key.slot, kind});
  if (kind == Kind::kLarge)
    large_values_.push_back(
        {std::make_unique<ItemReader>(*entry, reader_bytes_), {entry->type(), entry->has_field_deadlines()}});
  if (keys_.size() <= kUnindexedKeysMax) return;
  if (2 * keys_.size() <= index_.size()) return add_to_index(keys_.size() - 1);
  index_.assign(std::bit_ceil(2 * keys_.size()), 0);
  for (std::size_t position = 0; position < keys_.size(); ++position) add_to_index(position);
}

void KeyUndo::leave_out(std::uint32_t first, std::uint32_t end) {
  for (SavedKey& saved : keys_) {
    if (saved.slot.value >= first && saved.slot.value < end) saved.is_left_out = true;
  }
}

void KeyUndo::restore(UnixMs now) {
  // Clients have never seen the changes.
  KeyEventQueue* const events = store_.event_queue();
  store_.set_event_queue(nullptr);
  auto next_large = large_values_.begin();
  for (const SavedKey& saved : keys_) {
    const LargeValue* large = saved.kind == Kind::kLarge ? &*next_large++ : nullptr;
    if (saved.is_left_out || (broken("undo-keeps-new-keys") && saved.kind == Kind::kAbsent)) continue;
    const HashedKey key = store_.hash(saved.entry->key(), database_of(saved.slot));
    if (const Place place = store_.find(key, 0, Use::kWrite)) store_.erase(key, place);
    if (saved.kind == Kind::kCopied) store_.insert_copy(key, *saved.entry, now);
    if (large != nullptr) restore_large(saved, *large, now);
  }
  store_.set_event_queue(events);
}

void KeyUndo::restore_large(const SavedKey& saved, const LargeValue& value, UnixMs now) {
  Restorer restorer(store_, now);
  BackupRecord record;
  record.database = database_of(saved.slot);
  record.key = saved.entry->key();
  record.set_form(value.form);
  record.deadline = saved.entry->deadline();
  for (bool is_first = true, has_more = true; has_more; is_first = false) {
    record.items.clear();
    has_more = value.reader->read(limits::backup_part_bytes,
                                  [&record](std::string_view item) { record.items.emplace_back(item); });
    INVARIANT(restorer.take(record, is_first, !has_more).ok());
  }
}

void KeyUndo::clear() {
  for (const SavedKey& saved : keys_) Entry::destroy(heap_, saved.entry);
  keys_.clear();
  if (!index_.empty()) {
    keys_.shrink_to_fit();
    index_ = std::vector<std::uint32_t>();
  }
  if (large_values_.empty()) return;
  large_values_.clear();
  // Hand the deleted values that only the ItemReaders kept alive back to the store, so that later writes free
  // them.
  store_.free_slice(0);
}

}  // namespace ringhold
