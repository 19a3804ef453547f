// ReadAhead: fetches small objects before they are asked for, many at a time, and keeps them while there is
// room. It serves ObjectStore::expect for a store whose requests take long. For code in tasks.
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
  // Nullopt if the object is larger than limits::kSmallObjectBytes, or for any failure.
  using Fetch = std::function<std::optional<std::string>(const std::string& name)>;
  ReadAhead(Tasks& tasks, Fetch fetch) : tasks_(tasks), fetch_(std::move(fetch)) {}

  void expect(const std::string& name);
  // Waits for an object that is expected. Nullopt: the caller must read it by itself.
  std::optional<std::string> take(const std::string& name);

 private:
  struct Object {
    bool has_arrived = false;
    std::optional<std::string> bytes;
    std::size_t weight = 0;  // in memory, once it has arrived
  };

  void fetch_for_ever();

  Tasks& tasks_;
  Fetch fetch_;
  std::map<std::string, Object> objects_;
  std::size_t weight_ = 0;
  std::deque<std::string> queue_;
  std::vector<std::unique_ptr<Task>> workers_;  // last: their stacks refer to the others
};

}  // namespace ringhold::transfer
