#include "dataserver/migration/followed_values.h"

#include "common/base/limits.h"
#include "dataserver/backup/apply_edits.h"
#include "dataserver/store/types/stream/stream_value.h"

namespace ringhold {

// Packed collections are not followed, because the store does not describe their changes as edits.
void FollowedValues::follow(const Entry& entry, Database database) {
  if ((entry.is_packed() && !type_row(entry.type()).is_text) ||
      expanded_bytes(entry) <= limits::move_edited_bytes_min)
    return;
  values_.try_emplace({database, std::string(entry.key())}, edit_bytes_);
}

void FollowedValues::forget(const NamedKey& key) {
  if (values_.erase(key) > 0) edited_keys_.erase(key);
}

void FollowedValues::clear() {
  values_.clear();
  edited_keys_.clear();
}

ValueEdits* FollowedValues::edits_of(const NamedKey& key) {
  const auto found = values_.find(key);
  if (found == values_.end() ||
      edit_bytes_ > store_.memory_limits().move_edits_bytes_max + store_.live_bytes() / 4)
    return nullptr;
  if (found->second.empty()) edited_keys_.insert(key);
  return &found->second;
}

std::string FollowedValues::take(std::size_t bytes_max, const std::optional<NamedKey>& incomplete) {
  ByteBuffer out;
  ByteBuffer some;
  for (std::size_t left = edited_keys_.size(); left > 0 && out.size() < bytes_max; --left) {
    const auto next = edited_keys_.upper_bound(last_taken_key_);
    const NamedKey& key = last_taken_key_ = next == edited_keys_.end() ? *edited_keys_.begin() : *next;
    if (key == incomplete) continue;
    ValueEdits& edits = values_.at(key);
    if (!edits.empty()) {
      some.clear();
      edits.take(*store_.peek(store_.hash(key.name, key.database)), bytes_max - out.size(), some);
      write_edited_key(out, {key.database, key.name, some.view()});
    }
    if (edits.empty()) edited_keys_.erase(key);
  }
  return std::string(out.view());
}

}  // namespace ringhold
