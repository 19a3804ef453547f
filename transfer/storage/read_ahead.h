// ReadAhead: prefetches small objects concurrently, and caches them while there is room. It implements
// ObjectStore::expect() for a store with high latency. It may be used only from tasks.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "transfer/base/tasks.h"

namespace ringhold::transfer {

class ReadAhead {
 public:
  // Fetches an object. Returns nullopt after any failure, or if the object is larger than
  // limits::kSmallObjectBytes.
  using Fetch = std::function<std::optional<std::string>(const std::string& name)>;
  ReadAhead(Tasks& tasks, Fetch fetch) : tasks_(tasks), fetch_(std::move(fetch)) {}

  void expect(const std::string& name);
  // Waits for an object that was passed to expect(). If the result is nullopt, the caller must fetch the
  // object itself.
  std::optional<std::string> take(const std::string& name);

 private:
  struct Object {
    bool has_arrived = false;
    std::optional<std::string> bytes;
    std::size_t memory_bytes = 0;  // The memory that the object takes once it has arrived.
  };

  void run_worker();

  Tasks& tasks_;
  Fetch fetch_;
  std::map<std::string, Object> objects_;
  std::size_t cached_bytes_ = 0;
  std::deque<std::string> prefetch_queue_;
  // Declared last, because the workers' stacks refer to the other members.
  std::vector<std::unique_ptr<Task>> workers_;
};

}  // namespace ringhold::transfer
