// HotSlots finds the slots that the transactions of many clients use, and sends those transactions to the
// same coordinating shard, called their home. Otherwise several coordinators would have to take turns locking
// such a slot. Any shard may coordinate a new command that has no stamp yet. There is one object per Router.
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
  // Records the slots of a transaction across shards. If many clients use some of them, returns the key in
  // those slots whose shard comes first in the topology. That shard should coordinate the transaction.
  // Otherwise returns nullopt, and the command's first key decides.
  std::optional<std::string_view> choose_home_key(const KnownCommand& command, std::uint64_t client,
                                                  const Topology& topology, MonoTime now);

 private:
  struct SlotUse {
    MonoTime client_changed_at{};  // When a different client last used the slot.
    std::uint32_t client = 0;      // The low bits of the last client's id.
    std::uint32_t client_changes = 0;
  };

  // Records a use of the slot, and returns whether many clients are using it.
  bool record_use(Slot slot, std::uint32_t client, MonoTime now);

  std::vector<SlotUse> uses_;  // Indexed by slot. Empty until the first transaction.
};

}  // namespace ringhold
