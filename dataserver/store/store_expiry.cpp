// The part of Store that removes a single expired key, or the expired fields of a single hash.
#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "common/base/bug.h"
#include "dataserver/store/store.h"
#include "dataserver/store/types/hash/field_deadlines.h"
#include "dataserver/store/types/hash/hash_editor.h"

namespace ringhold {

Place Store::find_due(HashedKey key, Place place, UnixMs now, Use use, const NamedFields* named) {
  const UnixMs time = expiry_time(database_of(key.slot), now);
  const UnixMs kept_after = due_by(stopped_.time_of(key.bytes, key.slot, kept_after_));
  // A dry run of a write must not see the key as expired, because the log may not have reached this time yet.
  if (is_on_trial() && has_passed(first_deadline(*place.entry), time)) refuse_change();
  if (place.entry->is_due(time)) {
    if (place.entry->is_due(kept_after) && passive_expiry_) {
      erase_due(key, place);
      ++stats_.expired;
    }
    return miss(key.bytes, key.slot, use);
  }
  if (!place.entry->has_field_deadlines()) return hit(place, now, use);
  const UnixMs fields_time = fields_due_by(key, now);
  const std::size_t due = FieldDeadlines(*place.entry).count_due(fields_time);
  if (named != nullptr && due > limits::kDueFieldsAtOnce && !place.entry->is_packed()) {
    // Remove as many expired fields as the command can add, so that writers cannot add fields faster than
    // expiry removes them.
    expire_fields(key, place, fields_time, named->size(), *named);
  } else if (due > 0) {
    expire_fields(key, place, fields_time, due);
  }
  return place ? hit(place, now, use) : miss(key.bytes, key.slot, use);
}

void Store::remove_all_due(UnixMs now) {
  if (!may_have_due(now)) return;
  std::vector<NamedKey> due;
  for_each_place([&](Slot slot, Place place) {
    const bool is_handed_over = kept_units_ != nullptr && (*kept_units_)[unit_of(slot)];
    if (!is_handed_over && has_passed(first_deadline(*place.entry), due_by(now)))
      due.push_back({database_of(slot), std::string(place.entry->key())});
  });
  for (const NamedKey& key : due) find(hash(key.name, key.database), now, Use::kInspect);
}

void Store::erase_due(const HashedKey& key, Place place) {
  if (place.entry->ends_at() == place.entry->deadline()) return erase(key, place, KeyEvent::kExpired);
  stats_.expired_fields += FieldDeadlines(*place.entry).count_due(place.entry->ends_at());
  notify_event(KeyEvent::kFieldsExpired, key);
  erase(key, place, KeyEvent::kLastFieldExpired);
}

// Each replica removes expired fields at a different moment, so the removal counts neither as a write for
// WATCH nor as a change.
std::size_t Store::expire_fields(HashedKey key, Place& place, UnixMs now, std::size_t count_max,
                                 NamedFields named) {
  constexpr std::size_t kNamesAtOnce = 256;
  std::size_t count = std::min(FieldDeadlines(*place.entry).count_due(now), count_max);
  if (count == 0) return 0;
  // Copy the name, because `key.bytes` may point into the entry, which may be reallocated.
  const std::string name(key.bytes);
  key.bytes = name;
  const std::uint64_t changes = changes_;
  const KeyObserver::Topics observed = observed_;
  if (!broken("field-expiry-in-watch")) observed_ &= ~KeyObserver::Topics{KeyObserver::kWrites};
  notify_event(KeyEvent::kFieldsExpired, key);
  hashes::HashEditor hash(*this, key, place);
  for (std::size_t done = 0; done < count; done += kNamesAtOnce) {
    const std::vector<std::string> fields =
        FieldDeadlines(*place.entry).due_fields(now, std::min(count - done, kNamesAtOnce));
    for (const std::string& field : fields) hash.remove(field);
    place = hash.place();
  }
  for (const std::string_view field : named) {
    if (!hash.fields().find(field) || !has_passed(hash.deadline(field), now)) continue;
    hash.remove(field);
    place = hash.place();
    ++count;
  }
  observed_ = observed;
  changes_ = changes;
  stats_.expired_fields += count;
  return count;
}

void Store::record_field_deadline(const HashedKey& key, Entry& entry, UnixMs deadline) {
  if (!entry.has_field_deadlines()) {
    entry.mark_grown();
    count_timed_hash(key, entry, 1);
    // Remove the hash from the count of hashes with expiring fields, because the HashEditor counts it again
    // once its whole change is done.
    if (FieldDeadlines(entry).first() != kNoDeadline) count_expiring_hash(key.slot, -1);
  }
  lower_earliest(key, deadline);
}

void Store::count_timed_hash(const HashedKey& key, const Entry& entry, std::int64_t sign) {
  const Slot slot = key.slot;
  for (SlotDeadlines* deadlines : {&deadlines_[slot.value], &all_deadlines_}) {
    deadlines->hashes += static_cast<std::uint64_t>(sign);
    if (!entry.has_deadline()) deadlines->only_fields += static_cast<std::uint64_t>(sign);
    if (deadlines->empty()) deadlines->earliest = kNever;
  }
  const UnixMs first = FieldDeadlines(entry).first();
  if (first != kNoDeadline) count_expiring_hash(slot, sign);
  if (sign > 0) lower_earliest(key, first);
}

void Store::count_expiring_hash(Slot slot, std::int64_t sign) {
  const auto change = static_cast<std::uint64_t>(sign);
  deadlines_[slot.value].expiring += change;
  all_deadlines_.expiring += change;
  if (DatabaseFigures* whole = whole_of(slot)) whole->timed_hashes += change;
}

}  // namespace ringhold
