// HotSlots: finds the slots that many clients' transactions name, and gives these transactions one home. The
// groups of different homes would take turns for such a slot. Any choice is safe for a new command that has
// no stamp yet. One per Router.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "cluster/topology/topology.h"
#include "common/command/envelopes.h"
#include "common/reactor/clock.h"

namespace ringhold {

class HotSlots {
 public:
  // Records the command in an ATOMIC. Returns its hot key at the first shard of the topology that has one;
  // nullopt if its first key is to decide.
  std::optional<std::string_view> choose_home_key(const KnownCommand& command, std::uint64_t client,
                                                  const Topology& topology, MonoTime now);

 private:
  struct SlotUse {
    MonoTime at{};             // when the client last changed
    std::uint32_t client = 0;  // the low bits of its id
    std::uint32_t changes = 0;
  };

  // Returns whether the slot is hot.
  bool record(Slot slot, std::uint32_t client, MonoTime now);

  std::vector<SlotUse> uses_;  // by slot; empty until the first transaction
};

}  // namespace ringhold
