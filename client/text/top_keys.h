// TopKeys: keeps the keys with the highest scores, in bounded memory.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

namespace ringhold::client {

struct ScoredKey {
  std::string key;
  std::int64_t score = 0;
  std::string type;  // Empty if the type was not requested.
};

class TopKeys {
 public:
  explicit TopKeys(std::size_t size) : capacity_(size) {}

  // Adds the key if its score is among the highest. A key that SCAN returns twice is listed only once.
  void add(ScoredKey added) {
    const auto is_before = [&added](const ScoredKey& listed) { return listed.score >= added.score; };
    const auto place = std::partition_point(keys_.begin(), keys_.end(), is_before);
    if (place == keys_.end() && keys_.size() == capacity_) return;
    const auto is_same = [&added](const ScoredKey& listed) { return listed.key == added.key; };
    if (std::any_of(keys_.begin(), keys_.end(), is_same)) return;
    keys_.insert(place, std::move(added));
    if (keys_.size() > capacity_) keys_.pop_back();
  }
  const std::vector<ScoredKey>& keys() const { return keys_; }  // Highest score first.

 private:
  std::size_t capacity_;
  std::vector<ScoredKey> keys_;
};

}  // namespace ringhold::client
