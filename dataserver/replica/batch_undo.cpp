#include "dataserver/replica/batch_undo.h"

#include "common/base/bug.h"
#include "common/base/check.h"
#include "dataserver/backup/restorer.h"
#include "dataserver/store/types/stream/stream_value.h"

namespace ringhold {

namespace {

// Returns true if it is cheap enough to save the value with an ItemReader in every batch. The ItemReader of a
// stream copies all consumer groups, consumers and producers, and keeps destroyed groups from being freed.
bool is_cheap_to_read_slowly(const Entry& entry) {
  constexpr std::size_t kNamesMax = 256;
  if (entry.type() != ValueType::kStream) return true;
  const auto& stream = static_cast<const StreamValue&>(*entry.collection());
  std::size_t names = stream.producers() != nullptr ? stream.producers()->size() : 0;
  if (names > kNamesMax) return false;
  for (const auto& [name, group] : stream.groups()) {
    names += 1 + group->consumers().size();
    if (names > kNamesMax) return false;
  }
  return !stream.has_removed_groups();
}

}  // namespace

void BatchUndo::begin(UnixMs log_time) {
  end();
  // Below this level a batch cannot be rolled back, because LaggingWatches has state that a rollback could
  // not restore.
  has_saved_everything_ = state_.level() >= kLevelOfBounds;
  if (!has_saved_everything_) return;
  log_time_ = log_time;
  functions_version_ = state_.functions().version();
  state_.records().set_savepoint();
  state_.changed_keys().set_savepoint();
  state_.locks().set_savepoint();
  store_.observe(*this, kChanges);
}

void BatchUndo::before_change(const HashedKey& key) {
  constexpr std::size_t kNodeBytes = 128;
  if (!has_saved_everything_) return;
  const auto [place, is_new] = saved_keys_.try_emplace({database_of(key.slot), std::string(key.bytes)});
  if (!is_new) return;
  saved_bytes_ += kNodeBytes + key.bytes.size();
  const Entry* entry = store_.peek(key);
  const bool is_table = entry != nullptr && entry->payload() == Payload::kTable;
  // Saving a large list or stream costs memory at once, because its ItemReader records each chunk. Other
  // large values cost nothing until they change.
  const bool is_free = entry == nullptr ||
                       (is_table && entry->type() != ValueType::kList && entry->type() != ValueType::kStream);
  has_saved_everything_ =
      is_free ? fits_undo_limit(0) : fits_undo_limit(entry->bytes()) && is_cheap_to_read_slowly(*entry);
  if (entry == nullptr || !has_saved_everything_) return;
  SavedKey& before = place->second;
  before.form = {entry->type(), entry->has_field_deadlines()};
  before.deadline = entry->deadline();
  if (is_table) {
    before.reader = std::make_unique<ItemReader>(*entry, saved_bytes_);
  } else {
    before.copy = Entry::copy(heap_, {key.bytes, key.order, before.deadline}, *entry);
  }
}

// Stops saving if a rollback has become impossible. This is done only between commands, because a running
// command may still use memory that a saved ItemReader keeps alive.
void BatchUndo::after(const CommandRow& row) {
  const bool is_of_load = row.routing == Routing::kShard && row.id != CommandId::kTransactStep;
  if (!has_saved_everything_ || !fits_undo_limit(0) || is_of_load) end();
}

bool BatchUndo::can_roll_back() const {
  return has_saved_everything_ && fits_undo_limit(0) && state_.functions().version() == functions_version_ &&
         state_.changed_keys().can_roll_back();
}

bool BatchUndo::roll_back() {
  if (!can_roll_back()) return false;
  store_.stop_observing(*this);
  store_.keep_due_after(log_time_);
  state_.locks().roll_back();
  // A rollback sends no keyspace notifications, because clients have never seen the changes.
  KeyEventQueue* events = store_.event_queue();
  store_.set_event_queue(nullptr);
  for (const auto& [name, before] : saved_keys_) restore_key(name, before);
  store_.set_event_queue(events);
  state_.changed_keys().roll_back();
  if (!broken("undo-keeps-replies")) state_.records().roll_back();
  end();
  return true;
}

void BatchUndo::restore_key(const NamedKey& name, const SavedKey& before) {
  if (broken("undo-keeps-new-keys") && before.copy == nullptr && before.reader == nullptr) return;
  const HashedKey key = store_.hash(name.name, name.database);
  if (const Place place = store_.find(key, store_.time_in(key.slot, log_time_), Use::kWrite))
    store_.erase(key, place);
  if (before.copy != nullptr) store_.insert_copy(key, *before.copy, log_time_);
  if (before.reader == nullptr) return;
  Restorer restorer(store_, log_time_);
  BackupRecord record;
  record.database = name.database;
  record.key = name.name;
  record.set_form(before.form);
  record.deadline = before.deadline;
  for (bool is_first = true, has_more = true; has_more; is_first = false) {
    record.items.clear();
    has_more = before.reader->read(limits::backup_part_bytes,
                                   [&record](std::string_view item) { record.items.emplace_back(item); });
    INVARIANT(restorer.take(record, is_first, !has_more).ok());
  }
}

void BatchUndo::end() {
  has_saved_everything_ = false;
  store_.stop_observing(*this);
  state_.records().release_savepoint();
  state_.changed_keys().release_savepoint();
  state_.locks().release_savepoint();
  for (const auto& [name, before] : saved_keys_) {
    if (before.copy != nullptr) Entry::destroy(heap_, before.copy);
  }
  const bool had_keys = !saved_keys_.empty();
  saved_keys_.clear();
  // Hand the deleted values that only the saved ItemReaders kept alive back to the store, so that later
  // writes free them.
  if (had_keys) store_.free_slice(0);
  saved_bytes_ = 0;
}

}  // namespace ringhold
