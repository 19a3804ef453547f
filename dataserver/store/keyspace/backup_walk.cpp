#include "dataserver/store/keyspace/backup_walk.h"

#include "common/base/bug.h"
#include "common/base/check.h"

namespace ringhold {

void BackupWalk::begin(BackupObserver& observer) {
  INVARIANT(!is_running() && is_cleared());
  observer_ = &observer;
  store_.observed_ |= Store::kBackupTopic;
  position_ = {0, 0};
}

void BackupWalk::end() {
  observer_ = nullptr;
  store_.observed_ &= ~Store::kBackupTopic;
  store_.dropped_.give_all_to(store_.free_queue_);
}

void BackupWalk::clear_slice(std::size_t count) {
  INVARIANT(!is_running());
  walk_some(count, [](const Entry& /*entry*/, Database /*database*/) { return VisitResult::kContinue; });
}

void BackupWalk::set_aside(const HashedKey& key, Entry& entry) {
  if (entry.marked() || broken("change-not-set-aside")) return;
  if (broken("snapshot-of-two-moments") && database_of(key.slot).is_whole()) return;
  observer_->set_aside(entry, database_of(key.slot));
  entry.set_marked(true);
}

bool BackupWalk::keep_table(Slot slot) {
  if (!is_running() || position_.slot > slot.value) return false;
  Store::SlotKeys& keys = store_.slots_[slot.value];
  const HashOrder unseen{position_.slot == slot.value ? position_.order : 0};
  const EntryTable::Bucket* first = keys.table.first_from(unseen, store_.seed(slot));
  store_.dropped_.add(std::exchange(keys.table, {}), first, keys.bytes, database_of(slot));
  return true;
}

}  // namespace ringhold
