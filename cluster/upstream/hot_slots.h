// HotSlots finds the slots that the transactions of many clients use, and sends those transactions to the
// same coordinating shard, called their home. Otherwise several coordinators would have to take turns locking
// such a slot. Any shard may coordinate a new command that has no stamp yet. There is one object per Router.
#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "cluster/topology/topology.h"
#include "common/command/envelopes.h"
#include "common/reactor/clock.h"

namespace ringhold {

class HotSlots {
 public:
  // Records the slots of a transaction across shards, and chooses the key whose shard should coordinate the
  // transaction. The candidates are the keys in slots that many clients use, or all
  // keys of a wide transaction while such transactions share keys. The candidate whose shard comes
  // first in the topology wins. Returns nullopt if there is no candidate. The caller then uses the command's
  // first key. But a cache does not coordinate a transaction that has a durable shard.
  std::optional<std::string_view> choose_home_key(const KnownCommand& command, std::uint64_t client,
                                                  const Topology& topology, MonoTime now);

 private:
  struct SlotUse {
    MonoTime client_changed_at{};  // When a different client last used the slot.
    std::uint32_t client = 0;      // The low bits of the last client's id.
    // How many times in quick succession a different client has used the slot.
    std::uint32_t client_changes = 0;
  };

  // Records a use of the slot, and returns whether many clients are using it.
  bool record_use(Slot slot, std::uint32_t client, MonoTime now);

  // The last key that a wide transaction has named in a slot. A transaction is wide if it has more than
  // limits::kHotSlotKeysMax keys.
  struct WideUse {
    MonoTime at{};
    std::uint32_t client = 0;
    std::uint32_t key_hash = 0;
  };
  // Records the keys of a wide transaction, and returns whether such transactions have recently shared a key.
  bool record_wide_use(const KnownCommand& command, std::span<const std::uint32_t> keys, std::uint32_t client,
                       MonoTime now);

  std::vector<WideUse> wide_uses_;  // Indexed by slot. Empty until the first wide transaction.
  MonoTime wide_keys_shared_until_{};
  std::vector<SlotUse> uses_;  // Indexed by slot. Empty until the first transaction.
};

}  // namespace ringhold
