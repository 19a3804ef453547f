#include "transfer/storage/read_ahead.h"

#include "transfer/base/limits.h"

namespace ringhold::transfer {

void ReadAhead::expect(const std::string& name) {
  // The cache grows this large only through objects that were prefetched but never read, so drop everything.
  if (cached_bytes_ > 2 * limits::kSmallObjectCacheBytes) {
    std::erase_if(objects_, [](const auto& item) { return item.second.has_arrived; });
    cached_bytes_ = 0;
  }
  if (!objects_.try_emplace(name).second) return;
  prefetch_queue_.push_back(name);
  if (workers_.size() < limits::kSmallObjectsAtOnce)
    workers_.push_back(tasks_.spawn([this] { run_worker(); }));
}

void ReadAhead::run_worker() {
  constexpr std::size_t kNodeBytes = 160;
  for (;;) {
    tasks_.wait([this] { return !prefetch_queue_.empty(); });
    const std::string name = std::move(prefetch_queue_.front());
    prefetch_queue_.pop_front();
    std::optional<std::string> bytes = fetch_(name);
    const std::size_t memory_bytes = kNodeBytes + name.size() + (bytes ? bytes->capacity() : 0);
    objects_[name] = {true, std::move(bytes), memory_bytes};
    cached_bytes_ += memory_bytes;
  }
}

std::optional<std::string> ReadAhead::take(const std::string& name) {
  auto found = objects_.end();
  tasks_.wait([&] {
    found = objects_.find(name);
    return found == objects_.end() || found->second.has_arrived;
  });
  if (found == objects_.end()) return std::nullopt;
  if (cached_bytes_ <= limits::kSmallObjectCacheBytes) return found->second.bytes;
  cached_bytes_ -= found->second.memory_bytes;
  return std::move(objects_.extract(found).mapped().bytes);
}

}  // namespace ringhold::transfer
