#include "dataserver/store/keyspace/change_marks.h"

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <utility>

#include "common/base/slot.h"

namespace ringhold {

namespace {

// With 100 keys in a read and 100 writes during its round trip, 2% of the reads find a change that is none.
constexpr std::size_t kChangeBuckets = 65'536;
constexpr UnixMs kMarksIdleMs = 60'000;

std::size_t bucket_of_change(const HashedKey& key) {
  return key.order.value % kChangeBuckets;
}

std::uint32_t fingerprint_of_change(const HashedKey& key) {
  return static_cast<std::uint32_t>(key.order.value / kChangeBuckets);
}

}  // namespace

std::string ChangeMarks::mark(std::uint64_t random, UnixMs now) {
  if (buckets_.empty()) {
    buckets_.resize(kChangeBuckets);
    era_ = random;
    count_ = known_since_ = keys_changed_at_ = 0;
    store_.observe(*this, kChanges | kReadyKeys);
  }
  asked_at_ = now;
  const std::uint64_t keys = store_.figures({}).keys;
  if (std::exchange(keys_at_mark_, keys) != keys) keys_changed_at_ = next_count();
  std::string bytes(sizeof(era_) + sizeof(count_), '\0');
  std::memcpy(bytes.data(), &era_, sizeof(era_));
  std::memcpy(bytes.data() + sizeof(era_), &count_, sizeof(count_));
  return bytes;
}

std::uint32_t ChangeMarks::count_in(std::string_view mark) {
  std::uint32_t count = 0;
  if (mark.size() == sizeof(era_) + sizeof(count))
    std::memcpy(&count, mark.data() + sizeof(era_), sizeof(count));
  return count;
}

bool ChangeMarks::is_known(std::string_view mark) const {
  return mark.size() == sizeof(era_) + sizeof(count_) && std::memcmp(mark.data(), &era_, sizeof(era_)) == 0 &&
         count_in(mark) >= known_since_;
}

bool ChangeMarks::has_changed(std::string_view mark, std::string_view key, UnixMs now) const {
  if (!is_known(mark)) return true;
  const bool has_any_change = count_in(mark) != count_;
  if (!has_any_change && store_.lasting_keys() == store_.size()) return false;
  const HashedKey hashed = store_.hash(key, {});
  if (store_.is_due_since(key, hashed.slot, 0, now)) return true;
  const Bucket& bucket = buckets_[bucket_of_change(hashed)];
  return has_any_change &&
         (bucket.fingerprint == fingerprint_of_change(hashed) ? bucket.changed_at
                                                              : bucket.others_changed_at) > count_in(mark);
}

// When the count is used up, a new era begins.
std::uint32_t ChangeMarks::next_count() {
  if (count_ == UINT32_MAX) {
    std::ranges::fill(buckets_, Bucket());
    ++era_;
    count_ = known_since_ = keys_changed_at_ = 0;
  }
  return ++count_;
}

void ChangeMarks::before_change(const HashedKey& key) {
  if (key.slot.value >= kSlotCount) return;
  const std::uint32_t count = next_count();
  Bucket& bucket = buckets_[bucket_of_change(key)];
  const std::uint32_t fingerprint = fingerprint_of_change(key);
  bucket = {fingerprint, count,
            bucket.fingerprint == fingerprint ? bucket.others_changed_at : bucket.changed_at};
}

void ChangeMarks::before_flush(std::uint32_t first, std::uint32_t /*end*/) {
  if (first < kSlotCount) known_since_ = next_count();
}

void ChangeMarks::on_ready(const HashedKey& key) {
  if (key.slot.value < kSlotCount) keys_changed_at_ = next_count();
}

void ChangeMarks::stop_if_idle(UnixMs now) {
  if (now > asked_at_ + kMarksIdleMs) stop();
}

void ChangeMarks::stop() {
  if (buckets_.empty()) return;
  store_.stop_observing(*this);
  buckets_ = std::vector<Bucket>();
}

}  // namespace ringhold
