// What the client library has to know about a command, from the same table as the servers. A command that the
// table does not hold is taken for one that writes, and that changes its connection.
#pragma once

#include <span>
#include <string>

namespace ringhold::client {

struct CommandTraits {
  bool repeatable = false;    // only reads, so it may be sent again when its reply was lost
  bool leaves_state = false;  // may change what its connection remembers (CLIENT SETNAME)
  bool waits = false;         // may wait on purpose, longer than any time-out (BLPOP)
  bool stampable = false;     // changes keys, so that its shard's log knows it again (Stamper)
  // A flush, or possibly a transaction across shards. No shard can tell whether such a write, when it is
  // repeated, overtakes another.
  bool spans_shards = false;
  bool operator==(const CommandTraits&) const = default;
};
// Without `compares_slots`, all keys are taken to be on one shard.
CommandTraits traits_of(std::span<const std::string> args, bool compares_slots = true);

}  // namespace ringhold::client
