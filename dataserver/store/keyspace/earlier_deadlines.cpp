#include "dataserver/store/keyspace/earlier_deadlines.h"

#include "common/base/checksum.h"
#include "dataserver/store/store.h"
#include "dataserver/store/types/hash/field_deadlines.h"

namespace ringhold {

EarlierDeadlines::EarlierDeadlines(Store& store, std::size_t records_max)
    : store_(store), records_max_(records_max) {
  store_.observe(*this, kWrites);
}

EarlierDeadlines::~EarlierDeadlines() {
  store_.stop_observing(*this);
}

// The store calls this function before the change, so the entry still has its old expiry times.
void EarlierDeadlines::on_write(const HashedKey& key) {
  if (is_full()) return;
  const std::uint64_t name = checksum(key.bytes, key.slot.value);
  const Entry* entry = records_.insert(name).second ? store_.peek(key) : nullptr;
  if (entry == nullptr) return;
  if (entry->has_deadline()) records_.insert(name + static_cast<std::uint64_t>(entry->deadline()));
  if (!entry->has_field_deadlines()) return;
  const FieldDeadlines fields(*entry);
  for (UnixMs next = fields.first(); next != kNoDeadline && !is_full(); next = fields.first_after(next))
    records_.insert(name + static_cast<std::uint64_t>(next));
}

bool EarlierDeadlines::is_new(const HashedKey& key, UnixMs deadline) const {
  const std::uint64_t name = checksum(key.bytes, key.slot.value);
  if (records_.contains(name)) return !records_.contains(name + static_cast<std::uint64_t>(deadline));
  return is_full();
}

}  // namespace ringhold
