#include "dataserver/shard/ownership.h"

#include <algorithm>
#include <utility>

namespace ringhold {

Ownership::Ownership(bool named) {
  if (!named) owned_ = shared_units();
  count_ = named ? 0 : kSlotCount;
}

void Ownership::wait_for_topology() {
  owned_.reset();
  count_ = 0;
}

void Ownership::serve_alone() {
  owned_ = shared_units();
  count_ = kSlotCount;
}

void Ownership::update(const Topology& topology, const Address& self, const SlotSet& ready) {
  const Shard* shard = topology.find_shard_at(self);
  // Only the first replica of a cache serves clients, because caches are not replicated.
  if (shard != nullptr && !shard->is_durable() && shard->replicas.front() != self) shard = nullptr;
  shard_ = shard == nullptr ? "" : shard->name;
  known_ = topology.version;
  has_one_owner_ = topology.has_one_owner();
  const SlotSet ours = topology.units_of(shard);
  if (ours != (owned_ | awaited_)) changed_ = known_;
  // A new tenant's writes must not get into the log before the topology that empties its database.
  const TenantTable before = std::exchange(tenants_, TenantTable::of_users(topology.users));
  tenants_.cleared_since(before).for_each([&](Database database) {
    if (ours[unit_of(database)]) changed_ = known_;
  });
  // Without a topology, this server owned everything, so those slots need no entry in `since_`.
  for_each_unit(ours & ready & ~owned_,
                [this](std::uint32_t unit) { since_[unit] = latest_ = std::max(latest_, known_); });
  owned_ = ours & ready;
  ever_assigned_ |= ours;
  awaited_ = ours & ~ready;
  // The shift discards the bits of the unsharded databases, so that only slots are counted.
  count_ = static_cast<std::uint32_t>((owned_ << kWholeDatabases).count());
}

}  // namespace ringhold
