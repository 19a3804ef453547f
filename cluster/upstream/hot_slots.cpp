#include "cluster/upstream/hot_slots.h"

#include <algorithm>
#include <utility>

#include "cluster/upstream/limits.h"
#include "common/base/lock_name.h"
#include "common/base/slot.h"

namespace ringhold {

// A script keeps its usual coordinator, because that shard's hash seed determines the order of the script's
// scans. A cache is never chosen in place of a durable shard.
std::optional<std::string_view> HotSlots::choose_home_key(const KnownCommand& command, std::uint64_t client,
                                                          const Topology& topology, MonoTime now) {
  std::vector<std::uint32_t> keys;
  if (command.row == nullptr || runs_scripts(*command.row) ||
      !key_positions(*command.row, command.args, keys) || keys.empty())
    return std::nullopt;
  const bool is_wide = keys.size() > limits::kHotSlotKeysMax;
  const bool are_all_hot = is_wide && record_wide_use(command, keys, static_cast<std::uint32_t>(client), now);
  const auto durable = std::ranges::find_if(
      keys, [&](std::uint32_t at) { return topology.owner(slot_of(command.args[at])).is_durable(); });
  const bool needs_log = durable != keys.end();
  std::optional<std::string_view> chosen;
  if (needs_log && durable != keys.begin()) chosen = command.args[*durable];
  if (is_wide && !are_all_hot) return chosen;
  std::size_t chosen_shard = SIZE_MAX;
  for (const std::uint32_t key_position : keys) {
    const Slot slot = slot_of(command.args[key_position]);
    if ((!are_all_hot && !record_use(slot, static_cast<std::uint32_t>(client), now)) ||
        topology.owner_index(slot) >= chosen_shard)
      continue;
    if (needs_log && !topology.owner(slot).is_durable()) continue;
    chosen = command.args[key_position];
    chosen_shard = topology.owner_index(slot);
  }
  return chosen;
}

// Wide transactions share slots all the time, so only a shared key counts. The first keys serve as a sample.
bool HotSlots::record_wide_use(const KnownCommand& command, std::span<const std::uint32_t> keys,
                               std::uint32_t client, MonoTime now) {
  wide_uses_.resize(kSlotCount);
  for (const std::uint32_t at : keys.first(limits::kHotSlotKeysMax)) {
    const LockName name = LockName::of(command.args[at], slot_of(command.args[at]));
    const WideUse last = std::exchange(wide_uses_[name.slot.value], {now, client, name.hash});
    if (last.key_hash == name.hash && last.client != client && now - last.at <= limits::kHotSlotTime)
      wide_keys_shared_until_ = now + limits::kHotSlotTime;
  }
  return now < wide_keys_shared_until_;
}

bool HotSlots::record_use(Slot slot, std::uint32_t client, MonoTime now) {
  uses_.resize(kSlotCount);
  SlotUse& use = uses_[slot.value];
  const bool was_hot = use.client_changes == limits::kHotSlotClients;
  if (now - use.client_changed_at > (was_hot ? limits::kHotSlotTime : limits::kHotSlotGap))
    use.client_changes = 0;
  if (use.client_changes == 0 || use.client != client)
    use = {now, client, std::min(use.client_changes + 1, limits::kHotSlotClients)};
  return use.client_changes == limits::kHotSlotClients;
}

}  // namespace ringhold
