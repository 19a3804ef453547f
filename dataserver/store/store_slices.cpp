// The parts of Store that cut long work into slices: active expiry, dropping and freeing.
#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "dataserver/store/keyspace/backup_walk.h"
#include "dataserver/store/store.h"
#include "dataserver/store/types/hash/field_deadlines.h"

namespace ringhold {

// Every slot has a lower bound of its deadlines. A slot whose bound has passed is swept: its due keys go, and
// then the bound becomes exact again. The sweep looks at all keys of a small slot, and at the due
// DeadlineRanges of a large one. Where the budget is too small for that, due keys stay longer in memory; they
// are never served.
ExpirySlice Store::expire_slice(UnixMs now, std::size_t budget) {
  ExpirySlice slice;
  if (!active_expiry_) return slice;
  while (sweeping_ || next_due_slot(due_by(now))) {
    if (slice.examined >= budget) {
      slice.more = true;
      break;
    }
    sweep_range(due_by(now), budget, slice);
  }
  stats_.expired += slice.expired;
  return slice;
}

// Goes round from where the last sweep ended, so that no slot is starved.
bool Store::next_due_slot(UnixMs now) {
  if (all_deadlines_.empty() || all_deadlines_.earliest > now) return false;
  const auto slots = static_cast<std::uint32_t>(slots_.size());
  UnixMs earliest = kNever;
  for (const auto& [first, end] : {std::pair(sweep_.slot + 1, slots), std::pair(0U, sweep_.slot + 1)}) {
    for (std::uint32_t at = occupied_.next(first, end); at < end; at = occupied_.next(at + 1, end)) {
      const Slot slot{static_cast<std::uint16_t>(at)};
      if (deadlines_[at].earliest > now || is_kept(slot)) {
        earliest = std::min(earliest, deadlines_[at].earliest);
        continue;
      }
      ranges_.fit(slot, slots_[at].table.count(), deadlines_[at].earliest);
      earliest_left_ = kNever;
      sweep_ = ScanPosition::of(at, ranges_.next_due(slot, 0, now).value_or(HashOrder()));
      sweeping_ = true;
      return true;
    }
  }
  all_deadlines_.earliest = earliest;
  return false;
}

void Store::sweep_range(UnixMs now, std::size_t budget, ExpirySlice& slice) {
  const EntryTable& table = slots_[sweep_.slot].table;
  const Slot slot{static_cast<std::uint16_t>(sweep_.slot)};
  const std::uint64_t seed = this->seed(slot);
  auto* bucket = table.first_from(sweep_.order(), seed);
  const auto is_in_range = [end = ranges_.end_tag(slot, sweep_.order())](const EntryTable::Bucket* one) {
    return one != nullptr && TagTable::tag_of(*one) < end;
  };
  while (is_in_range(bucket) && slice.examined < budget) {
    ++slice.examined;
    Entry* entry = EntryTable::entry_of(*bucket);
    if (const UnixMs first = first_deadline(*entry); !has_passed(first, now)) {
      earliest_left_ = earlier_deadline(earliest_left_, first);
      bucket = table.next(bucket);
      continue;
    }
    const HashOrder order = EntryTable::order_of(*bucket, seed);
    const HashedKey key{entry->key(), slot, order};
    Place place{entry, bucket};
    if (entry->is_due(now)) {
      erase_due(key, place);
      ++slice.expired;
    } else {
      slice.examined += expire_fields(key, place, now, budget - slice.examined + 1) - 1;
    }
    bucket = table.first_from(order, seed);
  }
  if (!is_in_range(bucket)) return end_range(now);
  sweep_ = ScanPosition::of(sweep_.slot, EntryTable::order_of(*bucket, seed));
}

// Goes on to the slot's next due range, or ends the sweep of the slot.
void Store::end_range(UnixMs now) {
  const Slot slot{static_cast<std::uint16_t>(sweep_.slot)};
  const UnixMs left = std::exchange(earliest_left_, kNever);
  ranges_.set(slot, sweep_.order(), left);
  if (const auto next = ranges_.next_due(slot, ranges_.end_tag(slot, sweep_.order()), now)) {
    sweep_ = ScanPosition::of(sweep_.slot, *next);
    return;
  }
  sweeping_ = false;
  SlotDeadlines& deadlines = deadlines_[slot.value];
  deadlines.earliest = deadlines.empty() ? kNever : ranges_.earliest(slot).value_or(left);
  all_deadlines_.earliest = std::min(all_deadlines_.earliest, deadlines.earliest);
}

void Store::keep_due_in(const std::bitset<kUnitCount>& units) {
  kept_units_ = units.any() ? std::make_unique<std::bitset<kUnitCount>>(units) : nullptr;
  if (sweeping_ && is_kept(Slot{static_cast<std::uint16_t>(sweep_.slot)})) sweeping_ = false;
}

void Store::stop_time(LockName name, UnixMs time) {
  stopped_.stop(name, time);
  if (sweeping_ && unit_of(Slot{static_cast<std::uint16_t>(sweep_.slot)}) == unit_of(name.slot))
    sweeping_ = false;
}

void Store::set_held(DatabaseSet databases) {
  held_ = broken("expired-while-loading") ? DatabaseSet() : databases;
  if (sweeping_ && is_kept(Slot{static_cast<std::uint16_t>(sweep_.slot)})) sweeping_ = false;
}

std::uint64_t Store::member_seed(std::string_view key) const {
  if (unit_seeds_.empty() || broken("packed-by-shards-seed")) return options_.seed;
  return seed(slot(key, database_));
}

void Store::reseed(std::uint64_t seed) {
  INVARIANT(size_ == 0 && !backup_walk_->is_running());
  options_.seed = seed;
  unit_seeds_.clear();
  ahead_.clear();
}

void Store::set_seed(Slot slot, std::uint64_t seed) {
  INVARIANT(slot_size(slot) == 0);
  if (seed == this->seed(slot)) return;
  if (unit_seeds_.empty()) unit_seeds_.assign(kUnitCount, options_.seed);
  unit_seeds_[unit_of(slot)] = seed;
  ahead_.clear();
}

bool Store::is_due_key(std::string_view key, Slot slot, UnixMs before, UnixMs now) const {
  auto* bucket = slots_[slot.value].table.find(HashOrder::of(key, seed(slot)), key);
  if (bucket == nullptr) return false;
  const Entry* entry = EntryTable::entry_of(*bucket);
  return has_passed(first_deadline(*entry), due_by(now)) && !entry->is_due(due_by(before));
}

bool Store::has_due_since(UnixMs before, UnixMs now) const {
  if (all_deadlines_.empty() || all_deadlines_.earliest > due_by(now)) return false;
  return std::any_of(deadlines_.begin(), deadlines_.end(), [&](const SlotDeadlines& slot) {
    return slot.earliest > due_by(before) && slot.earliest <= due_by(now);
  });
}

bool Store::may_have_due(UnixMs now) const {
  if (all_deadlines_.empty() || all_deadlines_.earliest > due_by(now)) return false;
  return std::any_of(deadlines_.begin(), deadlines_.end(),
                     [&](const SlotDeadlines& slot) { return slot.earliest <= due_by(now); });
}

namespace {

// Calls visit(key, entry) for each key of one slot.
template <typename Visit>
void for_each_key(const EntryTable& table, Slot slot, std::uint64_t seed, Visit&& visit) {
  for (auto* bucket = table.first(); bucket != nullptr; bucket = table.next(bucket)) {
    Entry& entry = *EntryTable::entry_of(*bucket);
    visit(HashedKey{entry.key(), slot, EntryTable::order_of(*bucket, seed)}, entry);
  }
}

}  // namespace

void Store::drop_slot(Slot slot) {
  notify<&KeyObserver::before_drop>(KeyObserver::kChanges, slot);
  if (has(slot)) clear_slot(slot);
}

void Store::take_slot(Slot slot, Store& from) {
  INVARIANT(!from.backup_walk_->is_running() && heap_.shares_memory_with(from.heap_));
  drop_slot(slot);
  set_seed(slot, from.seed(slot));
  if (!from.has(slot)) return;
  if (!has(slot)) make_slots_for(database_of(slot));
  SlotKeys& source = from.slots_[slot.value];
  SlotKeys& keys = slots_[slot.value];
  if (source.table.empty()) return;
  raise_values_level(from.values_level_);
  ++changes_;
  // The same memory, in another store's account.
  from.heap_.leave(source.bytes);
  heap_.enter(source.bytes);
  from.count_slot(slot, -1);
  count_slot(slot, -1);
  // An empty table may have kept its buckets.
  free_queue_.add(keys.table.detach(), keys.bytes);
  keys = std::exchange(source, {});
  SlotDeadlines& deadlines = deadlines_[slot.value] = std::exchange(from.deadlines_[slot.value], {});
  count_slot(slot, 1);
  if (sweep_.slot == slot.value) sweeping_ = false;
  all_deadlines_.earliest = std::min(all_deadlines_.earliest, deadlines.earliest);
  if (!backup_walk_->is_running()) return;
  // They have come after the moment that the backup shows.
  for_each_key(keys.table, slot, seed(slot), [this](const HashedKey& key, Entry& entry) {
    if (backup_walk_->will_reach(key)) entry.set_marked(true);
  });
}

void Store::clear_slot(Slot slot) {
  SlotKeys& keys = slots_[slot.value];
  if (keys.table.empty()) return;
  ++changes_;
  count_slot(slot, -1);
  deadlines_[slot.value] = {};
  if (!backup_walk_->keep_table(slot)) free_queue_.add(keys.table.detach(), keys.bytes);
  keys.bytes = 0;
}

void Store::flush() {
  clear_slots(0, kAllSlots);
}

void Store::flush(Database database) {
  clear_slots(first_slot(database), end_slot(database));
}

DatabaseSet flushed_databases(const Store& store, bool is_all) {
  DatabaseSet own;
  own.add(store.database());
  return is_all ? store.tenants().databases_of_flushall(store.database()) : own;
}

void Store::clear_slots(std::uint32_t first, std::uint32_t end) {
  note_change();
  notify<&KeyObserver::before_flush>(KeyObserver::kChanges, first, end);
  end = std::min(end, static_cast<std::uint32_t>(slots_.size()));
  for (std::uint32_t slot = first; slot < end; ++slot) clear_slot(Slot{static_cast<std::uint16_t>(slot)});
  if (backup_walk_->is_running()) backup_walk_->observer_->on_flush();
  notify<&KeyObserver::on_flush>(KeyObserver::kReadyKeys);
}

bool Store::free_slice(std::size_t steps) {
  free_queue_.slice(heap_, steps);
  return !free_queue_.empty();
}

}  // namespace ringhold
