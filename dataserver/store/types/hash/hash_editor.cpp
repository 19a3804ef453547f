#include "dataserver/store/types/hash/hash_editor.h"

#include <cstdint>
#include <cstring>

#include "dataserver/store/types/hash/field_deadlines.h"

namespace ringhold::hashes {

UnixMs HashEditor::deadline(std::string_view field) const {
  return has_deadlines() ? FieldDeadlines(*place_.entry).of(field) : kNoDeadline;
}

std::size_t HashEditor::count_due() const {
  return FieldDeadlines(*place_.entry)
      .count_due(store_.fields_due_by({place_.entry->key(), key_.slot, key_.order}, now_));
}

void HashEditor::persist(std::string_view field) {
  if (deadline(field) != kNoDeadline) set_deadline(field, kNoDeadline);
}

bool HashEditor::is_expiring() const {
  return has_deadlines() && FieldDeadlines(*place_.entry).first() != kNoDeadline;
}

void HashEditor::set_deadline(std::string_view field, UnixMs deadline) {
  const bool was_expiring = is_expiring();
  write_deadline(field, deadline);
  if ((deadline != kNoDeadline || is_expiring()) != was_expiring)
    store_.count_expiring_hash(key_.slot, was_expiring ? -1 : 1);
}

bool HashEditor::remove_with_deadline(std::string_view field) {
  const bool was_expiring = is_expiring();
  const bool found = is_table() ? remove_from_table(field) : remove_packed(field);
  if (was_expiring && !is_expiring()) store_.count_expiring_hash(key_.slot, -1);
  return found;
}

// The entry is flagged as having expiry times only after its first change, so that observers see its previous
// form.
void HashEditor::write_deadline(std::string_view field, UnixMs deadline) {
  if (is_table()) {
    store_.edit(
        key_,
        [&](ValueEdits& edits) {
          edits.add({ValueEdit::kFieldDeadline, {static_cast<std::uint64_t>(deadline)}, field});
        },
        [&](CountedHeap& heap) { put_deadline(heap, large(), field, deadline); });
    return store_.record_field_deadline(key_, *place_.entry, deadline);
  }
  if (!has_deadlines()) append_deadlines(fields().size());
  store_.record_field_deadline(key_, *place_.entry, deadline);
  const std::size_t at = FieldDeadlines(*place_.entry).offset_of(field);
  char* payload =
      store_.splice_packed(key_, place_, {.at = at, .removed = sizeof(deadline), .added = sizeof(deadline)});
  std::memcpy(payload + at, &deadline, sizeof(deadline));
}

void HashEditor::append_deadlines(std::size_t count) {
  const std::size_t end = place_.entry->packed().size();
  char* added = store_.splice_packed(key_, place_, {.at = end, .added = count * sizeof(UnixMs)}) + end;
  for (std::size_t i = 0; i < count; ++i)
    std::memcpy(added + i * sizeof(UnixMs), &kNoDeadline, sizeof(UnixMs));
}

void HashEditor::put_deadline(CountedHeap& heap, MemberCollection& hash, std::string_view field,
                              UnixMs deadline) {
  if (hash.deadlines() == nullptr) hash.make_deadlines(heap);
  SortedSet& deadlines = *hash.deadlines();
  const MemberTable::Place place = deadlines.members().find(field);
  if (deadline == kNoDeadline) {
    if (place) deadlines.erase(heap, place);
  } else if (place) {
    deadlines.set_score(heap, place, static_cast<double>(deadline));
  } else {
    deadlines.insert(heap, field, static_cast<double>(deadline));
  }
}

}  // namespace ringhold::hashes
