// FollowedValues tracks the large values that a slot migration has sent or is sending. For each value, it
// collects the edits that the receiver's copy still lacks.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "dataserver/store/keyspace/value_edits.h"
#include "dataserver/store/store.h"

namespace ringhold {

class FollowedValues {
 public:
  explicit FollowedValues(const Store& store) : store_(store) {}

  // Starts collecting edits for a value that is being sent in its current state. Small values are ignored.
  void follow(const Entry& entry, Database database);
  // Returns true if edits are being collected for the key's value.
  bool follows(const NamedKey& key) const { return values_.contains(key); }
  // Stops collecting edits for a value that was deleted, or that has to be sent again in full.
  void forget(const NamedKey& key);
  void clear();
  // Returns the list to which the value's next edit should be added. Returns null if no edits are collected
  // for the value, or if too many edits are waiting (MemoryLimits::move_edits_bytes_max).
  ValueEdits* edits_of(const NamedKey& key);

  bool has_edits() const { return edit_bytes_ > 0; }
  std::size_t bytes() const { return edit_bytes_; }
  // Removes and returns about `bytes_max` bytes of edits, in the format of apply_edits.h. Skips the value
  // `incomplete`, which is only partly sent.
  std::string take(std::size_t bytes_max, const std::optional<NamedKey>& incomplete);

 private:
  const Store& store_;
  std::size_t edit_bytes_ = 0;             // The size of all edits.
  std::map<NamedKey, ValueEdits> values_;  // The unsent edits of each tracked value.
  // The keys in `values_` that may have unsent edits.
  std::set<NamedKey> edited_keys_;
  NamedKey last_taken_key_;  // take() resumes after this key, so that no value is starved.
};

}  // namespace ringhold
