// The JSON document at one key, for the time of one command. Its value is canonical text (common/json) in the
// entry's packed payload.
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
  // Then nothing else may be asked.
  bool is_wrong_type() const { return place_ && place_.entry->type() != ValueType::kJson; }
  // Valid until the store changes; empty if there is no document.
  std::string_view text() const { return place_ ? place_.entry->packed() : std::string_view(); }

  // The key keeps its deadline. Precondition of both: the result is canonical, and the new bytes are no view
  // into the document.
  void set(std::string_view text);
  void replace(std::size_t at, std::size_t removed, std::string_view added);
  // There is no event `del`: the command has its own. Precondition: exists()
  void erase() { store_.erase(key_, std::exchange(place_, {}), KeyEvent::kNone); }

 private:
  Store& store_;
  HashedKey key_;
  UnixMs now_;
  Place place_;
};

}  // namespace ringhold::documents
