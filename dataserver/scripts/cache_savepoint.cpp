#include "dataserver/scripts/cache_savepoint.h"

#include <algorithm>

#include "common/base/bug.h"
#include "common/base/text.h"
#include "common/command/scatter_traits.h"
#include "common/command/script_names.h"
#include "dataserver/commands/memory_bound.h"
#include "dataserver/store/keyspace/changed_keys.h"

namespace ringhold {

namespace {

// Saving takes about 3 microseconds for each key, while a plain flush takes no time.
constexpr std::size_t kFlushedKeysMax = 10'000;

bool flushes_many_keys(const Store& store, const CommandRow& row, std::span<const std::string_view> args) {
  if (!is_flush(row) || !is_flush_option(args.subspan(1))) return false;
  std::size_t keys = 0;
  flushed_databases(store, row.id == CommandId::kFlushall).for_each([&](Database database) {
    keys += store.figures(database).keys;
  });
  return keys > kFlushedKeysMax;
}

// A time that has passed would delete the key.
bool changes_only_deadline(const CommandRow& row, std::span<const std::string_view> args, UnixMs now) {
  const auto time = [args] { return parse_int64(args[2]).value_or(0); };
  if (row.id == CommandId::kExpire || row.id == CommandId::kPexpire) return time() > 0;
  if (row.id == CommandId::kExpireat) return time() > now / 1000;
  if (row.id == CommandId::kPexpireat) return time() > now;
  return row.id == CommandId::kPersist;
}

// Returns the existing bytes that the command may overwrite, if its arguments say so. A command with an invalid
// offset writes nothing.
std::optional<Store::TextPart> overwritten_by(const CommandRow& row, std::span<const std::string_view> args) {
  const auto offset = [args] { return static_cast<std::size_t>(parse_int64(args[2]).value_or(0)); };
  if (row.id == CommandId::kAppend) return Store::TextPart{};
  if (row.id == CommandId::kSetrange) return Store::TextPart{offset(), args[3].size()};
  if (row.id == CommandId::kSetbit) return Store::TextPart{offset() / 8, 1};
  return std::nullopt;
}

}  // namespace

void CacheSavepoint::stop_saving() {
  if (!keys_) return;
  store_.stop_observing(*this);
  if (changed_ != nullptr) changed_->release_savepoint();
  keys_.reset();
  patches_ = std::vector<Patch>();
}

void CacheSavepoint::begin() {
  keys_.emplace(store_);
  store_.observe(*this, kChanges);
  if (changed_ != nullptr && !changed_->is_idle()) changed_->set_savepoint();
  if (store_.event_queue() != nullptr) events_before_ = store_.event_queue()->size();
}

// What is saved counts as working memory. A deletion needs hardly any, since it frees as much as it saves.
bool CacheSavepoint::before_write(const CommandRow& row, std::span<const std::string_view> args) {
  if (!keys_) begin();
  if (keys_->bytes() + patch_bytes_ > scratch_bytes_max(store_, memory_ceiling_) ||
      flushes_many_keys(store_, row, args)) {
    stop_saving();
    return false;
  }
  is_patching_ = save_patch(row, args);
  return true;
}

// A script that sets a few bits of a Bloom filter must not copy megabytes each time.
bool CacheSavepoint::save_patch(const CommandRow& row, std::span<const std::string_view> args) {
  constexpr std::size_t kCopiedBytesMax = 4 * limits::kKiB;
  const std::optional<Store::TextPart> part =
      changes_only_deadline(row, args, now_) ? Store::TextPart{} : overwritten_by(row, args);
  if (!part) return false;
  const HashedKey key = store_.hash(args[1]);
  const Entry* entry = store_.peek(key);
  if (entry == nullptr || entry->type() != ValueType::kString || entry->is_large_string() ||
      entry->text_size() <= kCopiedBytesMax || store_.is_due(*entry, store_.database(), now_) ||
      keys_->has(key))
    return false;
  IntText scratch;
  const std::string_view text = entry->text(scratch);
  const std::size_t first = std::min(part->first, text.size());
  const Patch& patch = patches_.emplace_back(Patch{{store_.database(), std::string(key.bytes)},
                                                   text.size(),
                                                   first,
                                                   std::string(text.substr(first, part->count)),
                                                   entry->deadline()});
  patch_bytes_ += sizeof(patch) + key.bytes.size() + patch.bytes.size();
  return true;
}

void CacheSavepoint::restore_patch(const Patch& patch) {
  const HashedKey key = store_.hash(patch.key.name, patch.key.database);
  Place place = store_.find(key, 0, Use::kWrite);
  if (!place) return;  // It has been evicted.
  if (place.entry->deadline() != patch.deadline) store_.set_deadline(key, place, patch.deadline);
  if (place.entry->is_large_string()) {
    // Such a string cannot get shorter in place.
    IntText scratch;
    const std::string text(place.entry->text(scratch).substr(0, patch.size));
    store_.set_string(key, place, StringValue::raw(text), place.entry->deadline(), now_);
  }
  char* bytes = store_.resize_string(key, place, patch.size, {patch.first, patch.bytes.size()}, now_);
  std::ranges::copy(patch.bytes, bytes);
}

void CacheSavepoint::before_change(const HashedKey& key) {
  if (!is_patching_ && !keys_->has(key)) keys_->save(key, store_.peek(key));
}

// While a script pauses, its tenant may be dropped, or its slots may go to another shard.
void CacheSavepoint::before_flush(std::uint32_t first, std::uint32_t end) {
  keys_->leave_out(first, end);
}

// Store::flush cannot be undone, so the keys are removed one by one.
void CacheSavepoint::flush(DatabaseSet databases) {
  constexpr std::size_t kKeysPerScan = 256;
  flushed_.add(databases);
  store_.note_change();
  std::vector<std::string> names;
  databases.for_each([&](Database database) {
    for (ScanPosition next{first_slot(database), 0}; next.slot < end_slot(database); names.clear()) {
      next = store_.scan(
          next, kKeysPerScan, [&names](const Entry& entry) { names.emplace_back(entry.key()); },
          end_slot(database));
      for (const std::string& name : names) {
        const HashedKey key = store_.hash(name, database);
        store_.erase(key, store_.find(key, 0, Use::kWrite), KeyEvent::kNone);
      }
    }
  });
}

void CacheSavepoint::commit() {
  if (flushed_.any() && store_.flush_witness() != nullptr) store_.flush_witness()->before_flush(flushed_);
}

void CacheSavepoint::roll_back() {
  if (!keys_ || broken("cache-keeps-half")) return;
  store_.stop_observing(*this);
  const Database database = store_.database();
  keys_->restore(now_);
  // A key that was saved after a patch has the patched value now.
  std::for_each(patches_.rbegin(), patches_.rend(), [this](const Patch& patch) { restore_patch(patch); });
  store_.select(database);
  if (KeyEventQueue* events = store_.event_queue())
    events->drop_from(std::min(events_before_, events->size()));
  if (changed_ != nullptr && changed_->can_roll_back()) changed_->roll_back();
}

}  // namespace ringhold
