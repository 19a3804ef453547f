// GroupWrites records which keys have been written so far by a group of transactions that share their locks.
// Copies, reads and WATCH results show the keys as they were at the LOCK, without those writes. This class
// says whether the next transaction may still rely on them.
#pragma once

#include <map>
#include <set>

#include "dataserver/transactions/transaction_plan.h"

namespace ringhold {

// The added plans must outlive this object.
class GroupWrites {
 public:
  // Records the writes of a transaction that was accepted and has commands for at least one shard.
  void add(const TransactionPlan& plan);

  // Records an LMPOP or ZMPOP that takes up to `count` elements from the key.
  void add_pop(std::string_view key, std::int64_t count);
  // Returns true if earlier pops have taken all of the `length` elements that the key had at the LOCK.
  bool is_drained(std::string_view key, std::int64_t length) const;
  // Returns true if the transaction depends on a key that has been written, and so has to run later, under
  // new locks.
  bool conflicts_with(const TransactionPlan& plan) const;
  // Returns true if an earlier transaction may have written the key.
  bool has(std::string_view key) const { return written_keys_.contains(key); }
  // Returns the number of elements that earlier moves have taken from the move's source.
  std::size_t taken_before(const ElementMove& move) const;

 private:
  // The ways in which a key may have been written, as bit flags.
  enum Change : unsigned {
    kOnCopy = 1U << 0U,          // The coordinator has written its copy of the key.
    kByShardCommand = 1U << 1U,  // The key's shard will execute a write.
    kFrontPopped = 1U << 2U,
    kBackPopped = 1U << 3U,
    kPushed = 1U << 4U,
    kSetChanged = 1U << 5U,  // An SMOVE has added or removed a member.
    kPopped = 1U << 6U,      // An LMPOP or ZMPOP has taken elements.
  };
  struct KeyChanges {
    unsigned changes = 0;   // A combination of Change flags.
    std::size_t taken = 0;  // The number of elements that moves or pops have taken from the key.
  };

  // Returns the Change flag that describes what the move does to its source key.
  static unsigned change_of_source(const ElementMove& move);
  // Returns true if the key has been written in any way other than the Change flags in `harmless`.
  bool is_changed(std::string_view key, unsigned harmless) const;
  bool conflicts_with(const ElementMove& move) const;

  // The keys that may have been written.
  std::map<std::string_view, KeyChanges> written_keys_;
  // Pairs of a set's key and an element that was moved into or out of that set.
  std::set<std::pair<std::string_view, std::string_view>> moved_set_elements_;
};

}  // namespace ringhold
