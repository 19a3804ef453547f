// HotSlots finds the slots that the transactions of many clients use, and sends those transactions to the
// same home. Otherwise the groups of different homes would have to take turns for such a slot. Any home is
// correct for a new command that has no stamp yet. There is one object per Router.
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
  // Records the slots of the command inside an ATOMIC. If some of them are hot, returns the hot key whose
  // shard comes first in the topology. Otherwise returns nullopt, and the command's first key decides the
  // home.
  std::optional<std::string_view> choose_home_key(const KnownCommand& command, std::uint64_t client,
                                                  const Topology& topology, MonoTime now);

 private:
  struct SlotUse {
    MonoTime at{};             // When a different client last used the slot.
    std::uint32_t client = 0;  // The low bits of the last client's id.
    std::uint32_t changes = 0;
  };

  // Returns whether the slot is hot.
  bool record(Slot slot, std::uint32_t client, MonoTime now);

  std::vector<SlotUse> uses_;  // Indexed by slot. Empty until the first transaction.
};

}  // namespace ringhold
