// A series is a sequence of one client's commands that the sender has tagged with the same number
// (cluster/upstream/README.md#late-commands). It ends when one of its commands misses its deadline.
// EndedSeries remembers the ended series of one link. All their later commands are sent back unexecuted, so
// that the sender can retry them in their original order.
//
// The class does no I/O. Each PeerSession owns one instance.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "cluster/peer/messages.h"

namespace ringhold {

class EndedSeries {
 public:
  struct Command {
    std::uint64_t client = 0;
    std::uint32_t series = 0;
    std::uint64_t number = 0;  // The request number on the link.
  };

  bool empty() const { return ended_.empty(); }
  // Returns true if an earlier command with the same client and `series` number has missed its deadline.
  bool has(const Command& command) const { return ended_.contains({command.client, command.series}); }
  // Returns the status with which the command must be sent back, or nullopt if the command may be executed.
  // `ends_series` is true if the command has missed its deadline and its sender will retry it.
  std::optional<ReplyStatus> check(const Command& command, bool ends_series);

 private:
  // The request numbers of the first and the last command that were sent back after a missed deadline.
  struct ReturnedRange {
    std::uint64_t first = 0;
    std::uint64_t last = 0;
  };

  void forget_old_series(std::uint64_t number);

  // Keyed by Command::client and Command::series.
  std::map<std::pair<std::uint64_t, std::uint32_t>, ReturnedRange> ended_;
  // The request number at which old entries are next removed from `ended_`.
  std::uint64_t next_cleanup_at_ = 0;
};

}  // namespace ringhold
