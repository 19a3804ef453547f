// The extra work that a Store does for a change while a backup or a dry run of a write is in progress, or
// while it has observers.
#include <algorithm>

#include "common/base/check.h"
#include "dataserver/store/keyspace/backup_walk.h"
#include "dataserver/store/store.h"

namespace ringhold {

void Store::observe(KeyObserver& observer, KeyObserver::Topics topics) {
  const auto known = std::find_if(subscriptions_.begin(), subscriptions_.end(),
                                  [&observer](const Subscription& one) { return one.observer == &observer; });
  if (known == subscriptions_.end()) {
    if (topics != 0) subscriptions_.push_back({&observer, topics});
  } else if (topics != 0) {
    known->topics = topics;
  } else {
    subscriptions_.erase(known);
  }
  observed_ &= kBackupTopic | kTrialTopic;
  for (const Subscription& one : subscriptions_) observed_ |= one.topics;
}

void Store::set_event_queue(KeyEventQueue* queue) {
  if (event_queue_ != nullptr) stop_observing(*event_queue_);
  event_queue_ = queue;
  if (queue != nullptr) observe(*queue, KeyObserver::kEvents);
}

bool Store::try_without_change(const std::function<bool()>& work) {
  const StoreStats stats = stats_;
  const std::uint64_t changes = changes_;
  const std::size_t events = event_queue_ != nullptr ? event_queue_->size() : 0;
  observed_ |= kTrialTopic;
  bool has_passed_trial = false;
  try {
    has_passed_trial = work();
  } catch (const ChangeRefused&) {
  }
  observed_ &= ~kTrialTopic;
  if (has_passed_trial) {
    INVARIANT(changes_ == changes);
    return true;
  }
  stats_ = stats;
  changes_ = changes;
  if (event_queue_ != nullptr) event_queue_->drop_from(events);
  return false;
}

// While nobody watches, there is nothing to record, so a trial can succeed.
void Store::count_for_watch(const HashedKey& key) {
  if (level_ < kLevelOfSameResults || !is_observed(KeyObserver::kWrites)) return;
  refuse_if_on_trial();
  notify<&KeyObserver::on_write>(KeyObserver::kWrites, key);
}

void Store::refuse_change() {
  throw ChangeRefused();
}

void Store::report_event(KeyEvent event, const HashedKey& key) {
  if (event != KeyEvent::kNone) notify<&KeyObserver::on_event>(KeyObserver::kEvents, event, key);
}

void Store::report_creation(const HashedKey& key, Entry& entry) {
  INVARIANT(!is_on_trial());
  if (backup_walk_->will_reach(key)) entry.set_marked(true);
  notify<&KeyObserver::before_change>(KeyObserver::kChanges, key);
  notify<&KeyObserver::on_write>(KeyObserver::kWrites, key);
  notify_ready(key);
  report_event(KeyEvent::kNew, key);
}

void Store::report_change(const HashedKey& key, Entry& entry) {
  refuse_if_on_trial();
  if (backup_walk_->will_reach(key)) backup_walk_->set_aside(key, entry);
  notify<&KeyObserver::before_change>(KeyObserver::kChanges, key);
  notify<&KeyObserver::on_write>(KeyObserver::kWrites, key);
}

// The value is edited in place and the caller has no entry, so look the entry up for a running backup.
ValueEdits* Store::report_edit(const HashedKey& key, bool can_be_described) {
  refuse_if_on_trial();
  notify<&KeyObserver::on_write>(KeyObserver::kWrites, key);
  if (backup_walk_->will_reach(key)) {
    auto* bucket = slots_[key.slot.value].table.find(key.order, key.bytes);
    if (bucket != nullptr) backup_walk_->set_aside(key, *EntryTable::entry_of(*bucket));
  }
  // Only the first observer that asks for the edits gets them. All other observers see a change of the whole
  // value.
  ValueEdits* edits = nullptr;
  for (const Subscription& one : subscriptions_) {
    if ((one.topics & KeyObserver::kChanges) == 0) continue;
    if (can_be_described && edits == nullptr) {
      edits = one.observer->before_edit(key);
    } else {
      one.observer->before_change(key);
    }
  }
  return edits;
}

void Store::report_removal(const HashedKey& key, Entry& entry, KeyEvent event) {
  refuse_if_on_trial();
  report_event(event, key);
  if (backup_walk_->will_reach(key)) backup_walk_->set_aside(key, entry);
  notify<&KeyObserver::before_change>(KeyObserver::kChanges, key);
  if (type_row(entry.type()).wakes_on_removal) notify_ready(key);
}

}  // namespace ringhold
