// Formation: keeps keys out of a durable shard until enough of its listed replicas vote.
//
// A shard's founder begins as its only voter, and would commit a write on one disk. A shard that has served
// keys before goes on with the voters that it has, also while more replicas are listed.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "cluster/raft/core.h"
#include "cluster/topology/topology.h"
#include "common/reactor/world.h"

namespace ringhold {

// Whether every quorum of the members is as large as a majority of the listed replicas.
inline bool has_listed_quorum(const raft::Membership& members, const Shard& listed) {
  return 2 * members.quorum() > listed.replicas.size();
}

class Formation {
 public:
  // `look_again` is called at short intervals while voters are missing, since no event announces a new one.
  Formation(const World& world, std::chrono::milliseconds patience, std::function<void()> look_again)
      : clock_(world.clock), patience_(patience), timer_(world.scheduler.make_timer(std::move(look_again))) {}

  // Call it at a leader that has applied its log, until is_complete().
  void update(const raft::Core& core, const Shard& listed, bool has_keys);
  bool is_complete() const { return state_ == State::kComplete; }
  // Whether the shard must not take its first writes yet.
  bool lacks_voters() const { return state_ == State::kWaiting || state_ == State::kOverdue; }
  // Such writes wait until the patience has run out; after that they are refused.
  bool holds_writes() const { return state_ == State::kWaiting; }

 private:
  enum class State : std::uint8_t { kUnknown, kWaiting, kOverdue, kComplete };

  const Clock& clock_;
  std::chrono::milliseconds patience_;
  std::unique_ptr<Timer> timer_;
  State state_ = State::kUnknown;
  MonoTime overdue_at_{};
};

}  // namespace ringhold
