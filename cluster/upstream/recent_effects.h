// RecentEffects records the commands of one client that may have taken effect, with their slots. A shard may
// send back a command that missed its deadline, and still execute the client's later commands. The late
// command is retried only if none of the recorded commands has overtaken it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "common/base/limits.h"
#include "common/base/slot.h"

namespace ringhold {

class RecentEffects {
 public:
  struct Command {
    // The command's sequence number among the commands of its client.
    std::uint64_t order;
    std::uint16_t shard_index;
    std::optional<Slot> slot;  // Nullopt if the command may affect any slot of its shard.
  };

  void add(const Command& command) {
    if (commands_.size() >= 2 * limits::in_flight_commands_max) forget_oldest(commands_.size() / 2);
    commands_.push_back(command);
  }
  // Drops all recorded commands. Call this when the client has no unanswered commands. `end` must be greater
  // than the sequence number (`order`) of every command so far.
  void forget_all(std::uint64_t end) {
    highest_forgotten_order_ = end - 1;
    commands_.clear();
    if (commands_.capacity() > kIdleCapacityMax) commands_.shrink_to_fit();
  }

  // The small buffer that an idle client keeps counts as part of its connection, so it is not included.
  std::size_t held_bytes() const {
    return commands_.capacity() > kIdleCapacityMax ? commands_.capacity() * sizeof(Command) : 0;
  }

  // Returns true if a later command of the client may already have taken effect on the slot of `late`.
  bool may_have_overtaken(const Command& late) const {
    return highest_forgotten_order_ > late.order ||
           std::ranges::any_of(commands_, [&late](const Command& one) {
             return one.order > late.order &&
                    (one.slot && late.slot ? one.slot == late.slot : one.shard_index == late.shard_index);
           });
  }

 private:
  static constexpr std::size_t kIdleCapacityMax = 64;

  [[gnu::noinline]] void forget_oldest(std::size_t count) {
    const auto end = commands_.begin() + static_cast<std::ptrdiff_t>(count);
    for (auto one = commands_.begin(); one != end; ++one)
      highest_forgotten_order_ = std::max(highest_forgotten_order_, one->order);
    commands_.erase(commands_.begin(), end);
  }

  std::vector<Command> commands_;
  // The highest sequence number of any command that has been dropped from `commands_`.
  std::uint64_t highest_forgotten_order_ = 0;
};

}  // namespace ringhold
