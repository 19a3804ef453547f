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
  allowed_bytes_ = 0;
  if (!can_roll_back()) end();
  layers_.emplace_back(store_, log_time, state_.functions().version());
  state_.records().set_savepoint();
  state_.changed_keys().set_savepoint();
  state_.locks().set_savepoint();
  if (layers_.size() == 1) update_observing();
}

void BatchUndo::update_observing() {
  has_saved_everything_ = !layers_.empty();
  has_saved_everything_ ? store_.observe(*this, kChanges) : store_.stop_observing(*this);
}

void BatchUndo::before_change(const HashedKey& key) {
  if (!has_saved_everything_ || layers_.back().keys.has(key)) return;
  const Entry* entry = store_.peek(key);
  const bool is_table = entry != nullptr && entry->payload() == Payload::kTable;
  // Saving a large list or stream costs memory at once, because its ItemReader records each chunk. Other
  // large values cost nothing until they change.
  const bool is_free = entry == nullptr ||
                       (is_table && entry->type() != ValueType::kList && entry->type() != ValueType::kStream);
  const std::size_t bytes = is_free ? 0 : entry->bytes();
  const bool is_costly = !is_free && (layers_.back().keys.bytes() + bytes > limits::undo_bytes_max ||
                                      !is_cheap_to_read_slowly(*entry));
  has_met_costly_value_ = has_met_costly_value_ || is_costly;
  has_saved_everything_ = fits_undo_limit(bytes) && (allowed_bytes_ != 0 || !is_costly);
  if (has_saved_everything_) layers_.back().keys.save(key, entry);
}

// Stops saving if a rollback has become impossible. This is done only between commands, because a running
// command may still use memory that a saved ItemReader keeps alive.
void BatchUndo::after(const CommandRow& row) {
  const bool is_of_load = row.routing == Routing::kShard && row.id != CommandId::kTransactStep;
  if (!has_saved_everything_ || !fits_undo_limit(0) || is_of_load) end();
}

bool BatchUndo::can_roll_back() const {
  return has_saved_everything_ && fits_undo_limit(0) &&
         state_.functions().version() == layers_.back().functions_version &&
         state_.changed_keys().can_roll_back();
}

std::optional<UnixMs> BatchUndo::roll_back() {
  if (!can_roll_back()) return std::nullopt;
  const UnixMs log_time = layers_.back().log_time;
  store_.stop_observing(*this);
  store_.keep_due_after(log_time);
  state_.locks().roll_back();
  // What has expired by the time of an older batch must come back too, because that batch may be rolled back.
  layers_.back().keys.restore(layers_.front().log_time);
  state_.changed_keys().roll_back();
  broken("undo-keeps-replies") ? state_.records().release_savepoint() : state_.records().roll_back();
  layers_.pop_back();
  update_observing();
  return log_time;
}

std::size_t BatchUndo::bytes() const {
  std::size_t bytes = 0;
  for (const Layer& layer : layers_) bytes += layer.keys.bytes();
  return bytes;
}

void BatchUndo::release_oldest() {
  state_.records().release_savepoint();
  state_.changed_keys().release_savepoint();
  state_.locks().release_savepoint();
  broken("commit-frees-newest-layer") ? layers_.pop_back() : layers_.pop_front();
  if (layers_.empty()) update_observing();
}

void BatchUndo::end() {
  while (!layers_.empty()) release_oldest();
}

}  // namespace ringhold
