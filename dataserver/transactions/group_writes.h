// GroupWrites records which keys have been written so far by a group of transactions that share their locks.
// Copies, reads and WATCH results show the keys as they were at the LOCK. This class says whether that view
// is still valid for the next transaction.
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

  // Returns true if the transaction depends on a key that has been written, and so has to run later, under
  // new locks.
  bool conflicts_with(const TransactionPlan& plan) const;
  bool has(std::string_view key) const { return keys_.contains(key); }
  // Returns the number of elements that earlier moves have taken from the move's source.
  std::size_t taken_before(const ElementMove& move) const;

 private:
  enum Change : unsigned {
    kOnCopy = 1U << 0U,
    kByShardCommand = 1U << 1U,
    kFrontPopped = 1U << 2U,
    kBackPopped = 1U << 3U,
    kPushed = 1U << 4U,
    kSetChanged = 1U << 5U,
  };
  struct KeyChanges {
    unsigned changes = 0;
    std::size_t taken = 0;
  };

  static unsigned change_of_source(const ElementMove& move);
  bool is_changed(std::string_view key, unsigned harmless) const;
  bool conflicts_with(const ElementMove& move) const;

  std::map<std::string_view, KeyChanges> keys_;
  // Pairs of a set's key and an element that was moved into or out of that set.
  std::set<std::pair<std::string_view, std::string_view>> moved_set_elements_;
};

}  // namespace ringhold
