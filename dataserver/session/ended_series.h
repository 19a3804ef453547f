// EndedSeries remembers, for one link, each series of commands in which a command has missed its deadline
// (cluster/upstream/README.md#late-commands). All later commands of an ended series are sent back unexecuted,
// so that the sender can retry them in their original order.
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
  // Returns true if the command's series has ended.
  bool has(const Command& command) const { return ended_.contains({command.client, command.series}); }
  // Returns the status with which the command must be sent back, or nullopt if the command may be executed.
  // `ends_series` is true if the command has missed its deadline and its sender will retry it.
  std::optional<ReplyStatus> check(const Command& command, bool ends_series);

 private:
  // The request numbers of the first and the last command of a series that were sent back.
  struct Span {
    std::uint64_t first = 0;
    std::uint64_t last = 0;
  };

  void forget_old(std::uint64_t number);

  // The key is the client and the series.
  std::map<std::pair<std::uint64_t, std::uint32_t>, Span> ended_;
  // The request number at which forget_old() is next called.
  std::uint64_t next_cleanup_at_ = 0;
};

}  // namespace ringhold
