// BackupWalk shows a backup every key exactly once, as it was when the backup began, while commands keep
// changing the keys. Each Store owns one, and reports its changes to it while a backup is running.
//
// The walk goes through the slots in hash order. A key that is about to change before the walk has reached it
// is passed to the observer at once, and is marked so that the walk skips it. New keys are marked, too.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "dataserver/store/store.h"

namespace ringhold {

// The writer of a backup. It should read a large value with a SlowReader instead of copying it at once.
class BackupObserver {
 public:
  virtual ~BackupObserver() = default;
  // Receives a key that has not been visited yet, just before the key is changed or removed.
  virtual void set_aside(const Entry& entry, Database database) = 0;
  // Called after a flush of one or all databases. The walk still visits the flushed keys, unless it is ended.
  virtual void on_flush() = 0;
};

// A visitor's answer, which says whether the current call of slice() may visit more keys.
enum class VisitResult : std::uint8_t { kContinue, kEnough };

class BackupWalk {
 public:
  explicit BackupWalk(Store& store) : store_(store) {}

  // Starts a walk for a new backup. Precondition: !is_running() && is_cleared().
  void begin(BackupObserver& observer);
  bool is_running() const { return observer_ != nullptr; }
  // Calls visit(const Entry&, Database) for about `count` entries, or until it returns VisitResult::kEnough.
  // Returns false once no entry is left.
  template <typename Visit>
  bool slice(std::size_t count, Visit&& visit);
  void end();
  // A walk that was ended early leaves marks on the keys that it has not reached. Call clear_slice() until
  // is_cleared() before the next walk begins.
  bool is_cleared() const { return position_.slot >= kAllSlots; }
  void clear_slice(std::size_t count);

 private:
  friend class Store;
  // All entries before this position have been visited.
  struct Position {
    std::uint32_t slot = kAllSlots;
    std::uint64_t order = 0;
  };

  // Returns true if a backup is running, and has yet to reach the key.
  bool will_reach(const HashedKey& key) const {
    return is_running() && (position_.slot < key.slot.value ||
                            (position_.slot == key.slot.value && position_.order <= key.order.value));
  }
  // Passes a key that is about to change to the backup, unless the backup has already received it.
  // Precondition: will_reach(key).
  [[gnu::noinline]] void set_aside(const HashedKey& key, Entry& entry);
  // Takes over the table of a slot that is being cleared, and returns true, if the walk has not passed the
  // slot.
  bool keep_table(Slot slot);
  template <typename Visit>
  void walk_some(std::size_t count, Visit&& visit);

  Store& store_;
  BackupObserver* observer_ = nullptr;
  Position position_;
};

template <typename Visit>
bool BackupWalk::slice(std::size_t count, Visit&& visit) {
  if (!store_.dropped_.empty()) {
    count = store_.dropped_.visit_some(count, store_.free_queue_,
                                       [&visit](const Entry& entry, Database database) {
                                         return visit(entry, database) == VisitResult::kContinue;
                                       });
  }
  if (count > 0) walk_some(count, visit);
  return !is_cleared();
}

// Entries with the same hash order are visited together, so the position never has to lie between them. An
// entry's order may have to be computed from its key, so it is read only where the slice may end.
template <typename Visit>
void BackupWalk::walk_some(std::size_t count, Visit&& visit) {
  // Without prefetching, a backup would spend a quarter of its time waiting for entries.
  constexpr std::ptrdiff_t kBucketsAhead = 12;
  std::size_t visited = 0;
  for (; position_.slot < store_.slots_.size(); position_ = {position_.slot + 1, 0}) {
    const EntryTable& table = store_.slots_[position_.slot].table;
    const Database database = database_of(Slot{static_cast<std::uint16_t>(position_.slot)});
    const std::uint64_t seed = store_.seed_of(position_.slot);
    auto* bucket = table.first_from({position_.order}, seed);
    for (auto* ahead = bucket; bucket != nullptr; bucket = table.next(bucket)) {
      for (; ahead != nullptr && ahead - bucket < kBucketsAhead; ahead = table.next(ahead))
        __builtin_prefetch(EntryTable::entry_of(*ahead));
      if (visited >= count) {
        const std::uint64_t order = EntryTable::order_of(*bucket, seed).value;
        if (std::exchange(position_.order, order) != order) return;
      }
      Entry* entry = EntryTable::entry_of(*bucket);
      const Entry& seen = *entry;
      if (!entry->marked() && visit(seen, database) == VisitResult::kEnough) visited = count;
      entry->set_marked(false);
      if (++visited >= count) position_.order = EntryTable::order_of(*bucket, seed).value;
    }
    ++visited;  // Count the slot itself, so that a series of empty slots also ends the call.
  }
  position_ = {};
}

}  // namespace ringhold
