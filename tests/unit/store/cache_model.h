// What tests of eviction measure against: skewed requests, and a cache with an exact LRU list.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <list>
#include <unordered_map>
#include <vector>

#include "tests/unit/store/random.h"

namespace ringhold {

// Numbers from 0 to `size` - 1, the n-th with a probability as 1 / n^0.99.
class Zipf {
 public:
  Zipf(std::size_t size, std::uint64_t seed) : random_(seed) {
    double sum = 0;
    for (std::size_t i = 1; i <= size; ++i)
      cumulative_.push_back(sum += 1 / std::pow(static_cast<double>(i), 0.99));
  }
  std::size_t next() {
    const double at = static_cast<double>(random_.next() >> 11U) / 9007199254740992.0 * cumulative_.back();
    return static_cast<std::size_t>(std::lower_bound(cumulative_.begin(), cumulative_.end(), at) -
                                    cumulative_.begin());
  }

 private:
  TestRandom random_;
  std::vector<double> cumulative_;
};

// A cache of `capacity` keys with exact LRU.
class ExactLru {
 public:
  explicit ExactLru(std::size_t capacity) : capacity_(capacity) {}
  bool use(std::size_t key) {
    const auto found = places_.find(key);
    const bool hit = found != places_.end();
    if (hit) order_.erase(found->second);
    order_.push_front(key);
    places_[key] = order_.begin();
    if (order_.size() > capacity_) {
      places_.erase(order_.back());
      order_.pop_back();
    }
    return hit;
  }

 private:
  std::size_t capacity_;
  std::list<std::size_t> order_;
  std::unordered_map<std::size_t, std::list<std::size_t>::iterator> places_;
};

}  // namespace ringhold
