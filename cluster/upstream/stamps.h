// Stamps: numbers the writes that one loop sends to one shard, so that the shard can tell a retry from a new
// command, and can discard replies that will not be needed again.
//
// A number is finished when its client has its answer, or will not get one. The shard can discard its record
// once all earlier numbers are finished, too (acknowledged_below).
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>

#include "common/base/check.h"

namespace ringhold {

class Stamps {
 public:
  // `session` is random, and not 0.
  explicit Stamps(std::uint64_t session) : session_(session) {}

  std::uint64_t session() const { return session_; }
  std::uint64_t next() {
    finished_.push_back(false);
    return first_ + finished_.size() - 1;
  }
  // The number that next() will return.
  std::uint64_t upcoming() const { return first_ + finished_.size(); }
  // Finishes `count` numbers from `number` on. Each is finished once.
  void finish(std::uint64_t number, std::size_t count = 1) {
    INVARIANT(number >= first_ && number + count <= upcoming());
    std::fill_n(finished_.begin() + static_cast<std::ptrdiff_t>(number - first_), count, true);
    while (!finished_.empty() && finished_.front()) {
      finished_.pop_front();
      ++first_;
    }
  }
  std::uint64_t acknowledged_below() const { return first_; }

 private:
  std::uint64_t session_;
  std::uint64_t first_ = 1;    // the first that is not finished
  std::deque<bool> finished_;  // from there on
};

}  // namespace ringhold
