#include "dataserver/store/store.h"

#include <algorithm>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "dataserver/store/keyspace/backup_walk.h"
#include "dataserver/store/memory/evictor.h"
#include "dataserver/store/types/string/large_string.h"

namespace ringhold {

namespace {

StoreOptions with_small_blocks(StoreOptions options) {
  if (options.small_blocks == nullptr) options.small_blocks = std::make_shared<SmallBlocks>();
  return options;
}

}  // namespace

Store::Store(const StoreOptions& options)
    : options_(with_small_blocks(options)),
      evictor_(std::make_unique<Evictor>(*this)),
      backup_walk_(std::make_unique<BackupWalk>(*this)) {}

Store::~Store() {
  backup_walk_->end();
  flush();
  while (free_slice(std::numeric_limits<std::size_t>::max())) {
  }
  INVARIANT(!free_queue_.has_readers());
}

void Store::make_slots_for(Database database) {
  slots_.resize(std::max(end_slot(database), kSharedSlots));
  deadlines_.resize(slots_.size());
}

// The shard may evict a tenant's keys only if the tenant would give up any of them, too.
void Store::set_tenants(TenantTable tenants) {
  tenants_ = std::move(tenants);
  DatabaseSet kept;
  DatabaseSet counted;
  for (const Tenant& tenant : tenants_.all()) {
    if (!evicts_any_key(tenant.settings.eviction)) kept.add(tenant.all_databases());
    if (is_lfu(tenant.settings.eviction)) counted.add(tenant.all_databases());
  }
  evictor_->spare(kept);
  count_uses_in(counted);
}

const OccupiedSlots& Store::slots_with_deadlines() {
  if (with_deadlines_ == nullptr) {
    with_deadlines_ = std::make_unique<OccupiedSlots>();
    for (std::size_t slot = 0; slot < deadlines_.size(); ++slot)
      with_deadlines_->add(Slot{static_cast<std::uint16_t>(slot)}, deadlines_[slot].count);
  }
  return *with_deadlines_;
}

const Entry* Store::peek(const HashedKey& key) const {
  if (!has(key.slot)) return nullptr;
  const auto* bucket = slots_[key.slot.value].table.find(key.order, key.bytes);
  return bucket == nullptr ? nullptr : EntryTable::entry_of(*bucket);
}

Place Store::miss(std::string_view key, Slot slot, Use use) {
  if (use == Use::kWrite) return {};
  ++stats_.misses;
  if (use != Use::kInspect) notify_event(KeyEvent::kMiss, {key, slot, {}});
  return {};
}

// --- changes of one key ---

void Store::count_deadline(const HashedKey& key, UnixMs before, UnixMs after) {
  const Slot slot = key.slot;
  if (DatabaseFigures* whole = whole_of(slot)) {
    if (before == kNoDeadline) ++whole->expires;
    if (after == kNoDeadline) --whole->expires;
  }
  for (SlotDeadlines* deadlines : {&deadlines_[slot.value], &all_deadlines_}) {
    if (before != kNoDeadline) {
      --deadlines->count;
      deadlines->sum -= static_cast<std::uint64_t>(before);
      if (deadlines->empty()) deadlines->earliest = kNever;
    }
    if (after != kNoDeadline) {
      ++deadlines->count;
      deadlines->sum += static_cast<std::uint64_t>(after);
    }
  }
  if (with_deadlines_ != nullptr) {
    if (before == kNoDeadline) {
      with_deadlines_->add(slot, 1);
      marks_.mark(slot, key.order.tag());
    }
    if (after == kNoDeadline) with_deadlines_->remove(slot, 1, deadlines_[slot.value].count == 0);
  }
  lower_earliest(key, after);
}

void Store::lower_earliest(const HashedKey& key, UnixMs deadline) {
  const Slot slot = key.slot;
  if (deadline == kNoDeadline) return;
  if (sweeping_ && slot.value == sweep_.slot) earliest_left_ = std::min(earliest_left_, deadline);
  ranges_.lower(slot, key.order, deadline);
  deadlines_[slot.value].earliest = std::min(deadlines_[slot.value].earliest, deadline);
  all_deadlines_.earliest = std::min(all_deadlines_.earliest, deadline);
}

// Puts place.entry into its table.
void Store::insert(const HashedKey& key, Place& place) {
  ++changes_;
  if (observed_ != 0) [[unlikely]]
    report_creation(key, *place.entry);
  place.bucket = slots_[key.slot.value].table.insert(heap_, key.order, place.entry, seed(key.slot));
  ++size_;
  occupied_.add(key.slot, 1);
  if (place.entry->has_field_deadlines()) count_timed_hash(key, *place.entry, 1);
  if (DatabaseFigures* whole = whole_of(key.slot)) ++whole->keys;
  change_deadline(key, kNoDeadline, place.entry->deadline());
}

// Removes the entry from its table; the caller has it then.
Entry* Store::take_out(const HashedKey& key, Place place, KeyEvent event) {
  ++changes_;
  if (observed_ != 0) [[unlikely]]
    report_removal(key, *place.entry, event);
  slots_[key.slot.value].table.erase(heap_, place.bucket);
  --size_;
  const bool is_empty = slots_[key.slot.value].table.empty();
  occupied_.remove(key.slot, 1, is_empty);
  if (is_empty) {
    ranges_.forget(key.slot);
    marks_.forget(key.slot);
  }
  if (place.entry->has_field_deadlines()) count_timed_hash(key, *place.entry, -1);
  if (DatabaseFigures* whole = whole_of(key.slot)) --whole->keys;
  change_deadline(key, place.entry->deadline(), kNoDeadline);
  return place.entry;
}

void Store::set_string(const HashedKey& key, Place& place, const StringValue& value, UnixMs deadline,
                       UnixMs now) {
  const bool is_large = !value.is_integer() && value.bytes().size() >= limits::kLargeBytesMin;
  if (is_large) return set_large_string(key, place, LargeBytes::copy_of(value.bytes()), deadline, now);
  if (place && (place.entry->type() != ValueType::kString || place.entry->is_large_string())) {
    erase(key, place, KeyEvent::kOverwritten);
    place = {};
  }
  const SlotGrowth bytes(*this, key.slot);
  if (!place) {
    refuse_if_on_trial();
    const Entry::Head head{key.bytes, key.order, deadline, static_cast<std::uint32_t>(now)};
    place.entry = Entry::create_string(heap_, head, value);
    insert(key, place);
    return;
  }
  before_change(key, *place.entry);
  const UnixMs before = place.entry->deadline();
  place.entry = Entry::assign_string(heap_, place.entry, value, deadline);
  EntryTable::replace(place.bucket, place.entry);
  change_deadline(key, before, deadline);
}

void Store::set_large_string(const HashedKey& key, Place& place, LargeBytes bytes, UnixMs deadline,
                             UnixMs now) {
  refuse_if_on_trial();
  if (place) erase(key, place, KeyEvent::kOverwritten);
  const SlotGrowth count(*this, key.slot);
  const Entry::Head head{key.bytes, key.order, deadline, static_cast<std::uint32_t>(now)};
  place.entry = Entry::create_large_string(heap_, head, LargeString::create(heap_, std::move(bytes)));
  insert(key, place);
}

char* Store::create_packed(const HashedKey& key, Place& place, ValueType type, std::size_t size, UnixMs now) {
  INVARIANT(!place);
  refuse_if_on_trial();
  raise_values_level(type_row(type).level);
  const SlotGrowth bytes(*this, key.slot);
  const Entry::Head head{key.bytes, key.order, kNoDeadline, static_cast<std::uint32_t>(now)};
  place.entry = Entry::create_packed(heap_, head, type, size);
  insert(key, place);
  return place.entry->mutable_packed();
}

char* Store::splice_packed(const HashedKey& key, Place& place, const Entry::Splice& splice,
                           std::string_view added) {
  if (ValueEdits* edits = before_edit(key, /*can_be_described=*/true);
      edits != nullptr && !broken("splice-not-sent"))
    edits->add({ValueEdit::kSplice, {splice.at, splice.removed, place.entry->packed().size()}, {}, added});
  if (splice.added != splice.removed) resize_packed(key.slot, place, splice);
  return place.entry->mutable_packed();
}

void Store::resize_packed(Slot slot, Place& place, const Entry::Splice& splice) {
  const SlotGrowth bytes(*this, slot);
  place.entry = Entry::splice_packed(heap_, place.entry, splice);
  EntryTable::replace(place.bucket, place.entry);
}

char* Store::resize_string(const HashedKey& key, Place& place, std::size_t size, const TextPart& part,
                           UnixMs now) {
  // The bound for new values (value_bytes_max) is the caller's: it may have been lowered since this one was
  // made.
  INVARIANT(size <= limits::kStringBytesMax);
  if (!place) set_string(key, place, StringValue::raw(""), kNoDeadline, now);
  const bool gets_shorter = is_observed(KeyObserver::kChanges) && size < place.entry->text_size();
  if (ValueEdits* edits = before_edit(key, !gets_shorter)) edits->add_write(part.first, part.count);
  const SlotGrowth bytes(*this, key.slot);
  place.entry = Entry::resize_string(heap_, place.entry, static_cast<std::uint32_t>(size));
  EntryTable::replace(place.bucket, place.entry);
  return place.entry->edit_text(part.first, part.count);
}

void Store::set_deadline(const HashedKey& key, Place& place, UnixMs deadline) {
  if (ValueEdits* edits = before_edit(key, /*can_be_described=*/true))
    edits->add({ValueEdit::kDeadline, {static_cast<std::uint64_t>(deadline)}});
  const SlotGrowth bytes(*this, key.slot);
  const UnixMs before = place.entry->deadline();
  const bool is_timed_hash = place.entry->has_field_deadlines();
  if (is_timed_hash) count_timed_hash(key, *place.entry, -1);
  place.entry = Entry::set_deadline(heap_, place.entry, deadline);
  if (is_timed_hash) count_timed_hash(key, *place.entry, 1);
  EntryTable::replace(place.bucket, place.entry);
  change_deadline(key, before, deadline);
}

void Store::erase(const HashedKey& key, Place place, KeyEvent event) {
  const SlotGrowth bytes(*this, key.slot);
  Entry* entry = take_out(key, place, event);
  if (entry->is_being_read()) {
    free_queue_.add(heap_, entry);
  } else if (entry->heap_bytes() >= limits::free_later_bytes_min) {
    add_bytes(key.slot, -entry->bytes());
    free_queue_.add(heap_, entry);
  } else {
    Entry::destroy(heap_, entry);
  }
}

void Store::discard(const HashedKey& key, Collection* part) {
  const SlotGrowth bytes(*this, key.slot);
  if (part->bytes() >= limits::free_later_bytes_min) {
    add_bytes(key.slot, -part->bytes());
    free_queue_.add(part);
    return;
  }
  std::size_t steps = std::numeric_limits<std::size_t>::max();
  part->free_some(heap_, steps);
  part->dispose(heap_);
}

void Store::rename(const HashedKey& from, const HashedKey& to, UnixMs now) {
  if (const Place old = find(to, now, Use::kWrite)) erase(to, old, KeyEvent::kNone);
  const Place source = find(from, now, Use::kWrite);
  INVARIANT(source);
  if (!source.entry->fits_seed(seed(to.slot))) {
    insert_copy(to, *source.entry, now);
    return erase(from, source, KeyEvent::kNone);
  }
  const UnixMs deadline = source.entry->deadline();
  Entry* entry = nullptr;
  {
    const SlotGrowth bytes(*this, from.slot);
    entry = take_out(from, source, KeyEvent::kNone);
    // The value leaves this slot's count here and enters the other's below.
    add_bytes(from.slot, -entry->bytes());
  }
  add_bytes(to.slot, entry->bytes());
  const SlotGrowth bytes(*this, to.slot);
  Place target;
  target.entry = Entry::take(heap_, {to.bytes, to.order, deadline, static_cast<std::uint32_t>(now)}, entry);
  insert(to, target);
}

void Store::copy(const HashedKey& from, const HashedKey& to, UnixMs now) {
  if (const Place old = find(to, now, Use::kWrite)) erase(to, old, KeyEvent::kNone);
  const Place source = find(from, now, Use::kWrite);
  INVARIANT(source);
  insert_copy(to, *source.entry, now);
}

void Store::insert_copy(const HashedKey& key, const Entry& entry, UnixMs now) {
  refuse_if_on_trial();
  const SlotGrowth bytes(*this, key.slot);
  const Entry::Head head{key.bytes, key.order, entry.deadline(), static_cast<std::uint32_t>(now)};
  Place target;
  target.entry = Entry::copy(heap_, head, entry, seed(key.slot));
  insert(key, target);
}

// --- figures ---

// Database 0 has whatever the others have not.
DatabaseFigures Store::figures(Database database) const {
  if (database.is_whole()) {
    const DatabaseFigures& whole = whole_[database.number - 1U];
    return {database, whole.keys, whole.expires, whole.bytes, whole.timed_hashes};
  }
  DatabaseFigures rest{database, size_, all_deadlines_.count, live_bytes(), all_deadlines_.expiring};
  for (const DatabaseFigures& whole : whole_) {
    rest.keys -= whole.keys;
    rest.expires -= whole.expires;
    rest.bytes -= whole.bytes;
    rest.timed_hashes -= whole.timed_hashes;
  }
  return rest;
}

void Store::count_slot(Slot slot, std::int64_t sign) {
  const auto factor = static_cast<std::uint64_t>(sign);
  const SlotKeys& keys = slots_[slot.value];
  const SlotDeadlines& deadlines = deadlines_[slot.value];
  size_ += factor * keys.table.count();
  if (sign > 0) {
    occupied_.add(slot, keys.table.count());
    if (with_deadlines_ != nullptr) with_deadlines_->add(slot, deadlines.count);
  } else {
    occupied_.remove(slot, keys.table.count(), /*is_empty_now=*/true);
    if (with_deadlines_ != nullptr) with_deadlines_->remove(slot, deadlines.count, /*is_empty_now=*/true);
    ranges_.forget(slot);
    marks_.forget(slot);
  }
  all_deadlines_.count += factor * deadlines.count;
  all_deadlines_.sum += factor * deadlines.sum;
  all_deadlines_.hashes += factor * deadlines.hashes;
  all_deadlines_.only_fields += factor * deadlines.only_fields;
  all_deadlines_.expiring += factor * deadlines.expiring;
  if (DatabaseFigures* whole = whole_of(slot)) {
    whole->keys += factor * keys.table.count();
    whole->expires += factor * deadlines.count;
    whole->bytes += factor * keys.bytes;
    whole->timed_hashes += factor * deadlines.expiring;
  }
}

std::vector<DatabaseFigures> Store::whole_figures() const {
  std::vector<DatabaseFigures> all;
  for (std::uint8_t number = 1; number <= kWholeDatabases; ++number) {
    if (const DatabaseFigures one = figures({number}); one.keys > 0) all.push_back(one);
  }
  return all;
}

std::int64_t Store::average_ttl_ms(UnixMs now) const {
  const std::uint64_t count = all_deadlines_.count;
  if (count == 0) return 0;
  const auto left = static_cast<std::int64_t>(all_deadlines_.sum - count * static_cast<std::uint64_t>(now));
  return std::max<std::int64_t>(0, left / static_cast<std::int64_t>(count));
}

std::uint64_t Store::recount_bytes() const {
  std::uint64_t bytes = free_queue_.recount_other_bytes() + dropped_.recount_bytes();
  free_queue_.for_each_entry([&bytes](const Entry& entry) { bytes += entry.bytes(); });
  for (const SlotKeys& slot : slots_) {
    bytes += slot.table.bytes();
    for (auto* bucket = slot.table.first(); bucket != nullptr; bucket = slot.table.next(bucket)) {
      bytes += EntryTable::entry_of(*bucket)->bytes();
    }
  }
  return bytes;
}

}  // namespace ringhold
