// SourceState: what the masters of a running Redis say about themselves at one moment, and what follows from
// that for an import.
#pragma once

#include <optional>
#include <vector>

#include "transfer/load/clock_offset.h"
#include "transfer/redis/redis_source.h"

namespace ringhold::transfer {

class SourceState {
 public:
  // Asks every master. Returns an error if one cannot be reached. This must be called from a task.
  static Result<SourceState> read(Tasks& tasks, RedisSource& source);

  // Returns an error if only the URL's number chooses a database, and the source has more than that database.
  // Applications' URLs end with /0 by habit, so the number does not show that the rest is unwanted.
  Result<void> check_nothing_is_left_behind(const Selection& selection) const;
  // Returns an error if a node is a replica that has lost its master, and so may lack any keys.
  Result<void> check_is_current() const;
  // Returns an error if a node has restarted since `before`. If `scans` is true, a change of its role is an
  // error too, because a new replica replaces its keys.
  Result<void> check_is_still(const SourceState& before, bool scans) const;

  // Returns the clock by which the selected keys expire, or nullopt if none expires or no master tells its
  // time. Returns an error if the clocks of the masters disagree.
  Result<std::optional<ClockOffset>> clock(const Selection& selection) const;
  // Returns an error if the expiry times in the source's writes would mean another time at `target`.
  Result<void> check_can_be_followed(const Selection& selection, const Target& target) const;

 private:
  struct Node {
    Address address;
    RedisInfo info;
    std::optional<ClockOffset> clock;
  };

  std::vector<Node> nodes_;
};

// Reads a node's clock from `info`, which was requested at the time `asked` and has just arrived, or else
// with TIME. Returns nullopt if the node does not tell.
std::optional<ClockOffset> read_clock(Tasks& tasks, RedisNode& node, const RedisInfo& info, UnixMs asked);

}  // namespace ringhold::transfer
