// FollowedValues: the large values that a SlotCopy has sent or is sending, each with the edits that the
// receiver's copy still lacks.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "dataserver/store/store.h"
#include "dataserver/store/value_edits.h"

namespace ringhold {

class FollowedValues {
 public:
  explicit FollowedValues(const Store& store) : store_(store) {}

  // The value is being sent as it is now. A small one is not followed.
  void follow(const Entry& entry, Database database);
  bool follows(const NamedKey& key) const { return values_.contains(key); }
  // The value has to be sent again, or is gone.
  void forget(const NamedKey& key);
  void clear();
  // Where the next edit of the value goes. Null if it is not followed, or if too many edits wait
  // (limits::kMoveEditsBytesMax).
  ValueEdits* edits_of(const NamedKey& key);

  bool has_edits() const { return bytes_ > 0; }
  std::size_t bytes() const { return bytes_; }
  // Takes about `bytes_max` bytes of edits, as apply_edits.h has them, but none of the value `incomplete`.
  std::string take(std::size_t bytes_max, const std::optional<NamedKey>& incomplete);

 private:
  const Store& store_;
  std::size_t bytes_ = 0;  // of all edits
  std::map<NamedKey, ValueEdits> values_;
  std::set<NamedKey> edited_;  // those that may have edits
  NamedKey taken_last_;        // the next piece begins behind it, so that no value has to wait for the others
};

}  // namespace ringhold
