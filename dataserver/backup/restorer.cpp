#include "dataserver/backup/restorer.h"

#include "common/base/limits.h"
#include "dataserver/backup/value_items.h"
#include "dataserver/store/types/stream/streams.h"

namespace ringhold {

// A value that was valid when it was written must be restored, even if --value-bytes-max is lower now.
Restorer::Restorer(Store& store, UnixMs now) : store_(store), now_(now) {
  store_.set_value_bytes_max(limits::kStringBytesMax);
  if (store_.size() == 0 && now != 0) store_.restart_aging(now);
}

Restorer::Restorer(std::uint64_t seed)
    : scratch_store_(std::make_unique<Store>(StoreOptions{.value_bytes_max = limits::kStringBytesMax})),
      seen_keys_(seed),
      store_(*scratch_store_) {}

Restorer::~Restorer() {
  store_.set_value_bytes_max(value_bytes_max_);
  store_.select({});
}

Result<void> Restorer::take(const BackupRecord& record, bool first, bool last) {
  const bool keeps = scratch_store_ == nullptr;
  if (keeps && record.deadline != kNoDeadline && store_.is_over(record.deadline, record.database, now_) &&
      record.deadline <=
          store_.due_by(store_.stopped().time_of(record.key, slot_of(record.key, record.database), now_))) {
    expired_keys_ += last ? 1 : 0;
    return {};
  }
  store_.select(record.database);
  const HashedKey key = store_.hash(record.key);
  if (first && (keeps ? store_.peek(key) != nullptr : !seen_keys_->add(record.key, record.database)))
    return Error{"it contains a key twice"};
  if (!keeps && !first && !record.items.empty()) drop_checked_items(store_, key);
  // Add the items at time 0, so that no field expires before its hash is complete.
  if (Result<void> added = add_items(store_, record.form(), record.key, record.items, 0); !added)
    return added;
  if (!last) return {};
  Place place = store_.find(key, 0, Use::kWrite);
  if (!place) return Error{"a list, set, sorted set or hash without content"};
  if (record.deadline != kNoDeadline) store_.set_deadline(key, place, record.deadline);
  place.entry->set_idle_s(record.idle_s, now_);
  if (!keeps) store_.erase(key, place);
  return {};
}

void drop_checked_items(Store& store, const HashedKey& key) {
  const Place place = store.find(key, 0, Use::kWrite);
  if (!place || place.entry->bytes() < limits::checked_value_bytes_max) return;
  if (place.entry->type() != ValueType::kStream) return store.erase(key, place);
  // Keep a stream's counters, its consumer groups and its last entry, because later items are validated
  // against them.
  streams::Stream stream(store, key.bytes, 0, Use::kWrite);
  if (stream.value().size() > 1) stream.cut(stream.value().size() - 1);
}

}  // namespace ringhold
