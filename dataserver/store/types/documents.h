// Document gives access to the JSON document at one key for the duration of one command. The document is
// stored as canonical text (common/json) in the entry's packed payload.
#pragma once

#include <cstddef>
#include <string_view>

#include "common/base/ids.h"
#include "dataserver/store/store.h"

namespace ringhold::documents {

class Document {
 public:
  Document(Store& store, std::string_view key, UnixMs now, Use use)
      : store_(store), now_(now), place_(store.find(key, now, use, key_)) {}

  bool exists() const { return static_cast<bool>(place_); }
  // If this returns true, no other method may be called.
  bool is_wrong_type() const { return place_ && place_.entry->type() != ValueType::kJson; }
  // Returns the text, which is valid until the store changes. The text is empty if there is no document.
  std::string_view text() const { return place_ ? place_.entry->packed() : std::string_view(); }

  // These two functions keep the key's expiry time. Preconditions: the resulting text is canonical, and the
  // new bytes do not point into the document.
  void set(std::string_view text);
  void replace(std::size_t at, std::size_t removed, std::string_view added);
  // Sends no `del` notification, because the command sends its own. Precondition: exists().
  void erase() { store_.erase(key_, std::exchange(place_, {}), KeyEvent::kNone); }

 private:
  Store& store_;
  HashedKey key_;
  UnixMs now_;
  Place place_;
};

}  // namespace ringhold::documents
