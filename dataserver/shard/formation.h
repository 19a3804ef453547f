// Formation keeps keys out of a new durable shard until enough of its listed replicas have become voters.
//
// The founder of a shard starts as its only voter, so it would commit a write to only one disk. A shard that
// has served keys before continues with its current voters, even if the topology lists more replicas.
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

// Returns true if the shard has enough voters. A quorum of `members` must be at least as large as a majority
// of the replicas that the topology lists for the shard.
inline bool has_listed_quorum(const raft::Membership& members, const Shard& listed) {
  return 2 * members.quorum() > listed.replicas.size();
}

class Formation {
 public:
  // While voters are missing, `recheck` is called at short intervals, because no event announces a new
  // voter.
  Formation(const World& world, std::chrono::milliseconds timeout, std::function<void()> recheck)
      : clock_(world.clock),
        timeout_(timeout),
        recheck_timer_(world.scheduler.make_timer(std::move(recheck))) {}

  // The leader calls this function after it has applied its log, until is_complete() is true.
  void update(const raft::Core& core, const Shard& listed, bool has_keys);
  bool is_complete() const { return state_ == State::kComplete; }
  // Returns true if the shard must not accept its first writes yet.
  bool lacks_voters() const { return state_ == State::kWaiting || state_ == State::kOverdue; }
  // Returns true if writes should wait for the voters. After the timeout, writes are refused instead.
  bool holds_writes() const { return state_ == State::kWaiting; }

 private:
  enum class State : std::uint8_t { kUnknown, kWaiting, kOverdue, kComplete };

  const Clock& clock_;
  std::chrono::milliseconds timeout_;
  std::unique_ptr<Timer> recheck_timer_;
  State state_ = State::kUnknown;
  // After this time, writes are refused instead of waiting for the voters.
  MonoTime overdue_at_{};
};

}  // namespace ringhold
