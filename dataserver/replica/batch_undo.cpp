#include "dataserver/replica/batch_undo.h"

#include "common/base/bug.h"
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
  has_saved_everything_ = true;
  log_time_ = log_time;
  functions_version_ = state_.functions().version();
  state_.records().set_savepoint();
  state_.changed_keys().set_savepoint();
  state_.locks().set_savepoint();
  store_.observe(*this, kChanges);
}

void BatchUndo::before_change(const HashedKey& key) {
  if (!has_saved_everything_ || keys_.has(key)) return;
  const Entry* entry = store_.peek(key);
  const bool is_table = entry != nullptr && entry->payload() == Payload::kTable;
  // Saving a large list or stream costs memory at once, because its ItemReader records each chunk. Other
  // large values cost nothing until they change.
  const bool is_free = entry == nullptr ||
                       (is_table && entry->type() != ValueType::kList && entry->type() != ValueType::kStream);
  has_saved_everything_ =
      is_free ? fits_undo_limit(0)
              : fits_undo_limit(entry->bytes()) && (allowed_bytes_ != 0 || is_cheap_to_read_slowly(*entry));
  if (has_saved_everything_) keys_.save(key, entry);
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
  keys_.restore(log_time_);
  state_.changed_keys().roll_back();
  if (!broken("undo-keeps-replies")) state_.records().roll_back();
  end();
  return true;
}

void BatchUndo::end() {
  has_saved_everything_ = false;
  store_.stop_observing(*this);
  state_.records().release_savepoint();
  state_.changed_keys().release_savepoint();
  state_.locks().release_savepoint();
  keys_.clear();
  allowed_bytes_ = 0;
}

}  // namespace ringhold
