#include "dataserver/shard/cache_identity.h"

#include <fmt/format.h>

#include <utility>

#include "cluster/control/part.h"
#include "common/base/bug.h"
#include "common/base/tenants.h"

namespace ringhold {

void CacheIdentity::restore(TopologyPtr topology, const Id128& shard) {
  topology_ = std::move(topology);
  shard_ = shard;
}

void CacheIdentity::apply(const TopologyPtr& topology, const Id128& shard) {
  if (on_apply) on_apply(*topology, shard);
  state_.apply_topology(topology, shard);
  restore(topology, topology->find_shard(shard) != nullptr ? shard : Id128{});
}

const Shard* CacheIdentity::listed_in(const Topology& topology) const {
  const Shard* shard = topology.find_shard_at(placement_.self());
  // Only the first server of a cache serves clients.
  return shard != nullptr && !shard->is_durable() && shard->replicas.front() == placement_.self() ? shard
                                                                                                  : nullptr;
}

bool CacheIdentity::is_continued_by(const Topology& next) const {
  return topology_ != nullptr && (topology_->cluster == next.cluster || next.find_shard(shard_) != nullptr);
}

bool CacheIdentity::has_keys_in(const SlotSet& units) const {
  const Store& store = state_.store();
  bool has_keys = false;
  for_each_unit(store.size() == 0 ? SlotSet() : units, [&](std::uint32_t unit) {
    for_each_slot_of(unit, [&](Slot slot) { has_keys = has_keys || store.slot_size(slot) > 0; });
  });
  return has_keys;
}

Result<TopologyPtr> CacheIdentity::admit(TopologyPtr first) const {
  // The cache has moved to another address, and the others have missed its last topology.
  if (topology_ != nullptr && topology_->cluster == first->cluster && first->version < topology_->version)
    first = topology_;
  const Shard* own = first->find_shard(shard_);
  SlotSet lost = units_where(first->units(), [](std::uint32_t /*unit*/) { return true; }) &
                 ~first->units_of(own != nullptr ? own : listed_in(*first));
  lost |= units_of(TenantTable::of_users(first->users).cleared_since(state_.store().tenants()));
  if (is_continued_by(*first)) lost &= ~topology_->units_of(topology_->find_shard(shard_));
  if (!has_keys_in(lost) || broken(Bug::kFoundingIgnoresKeys)) return first;
  // Only the proxy's file lists this server so far, and the proxy holds that edit back.
  if (first->find_shard_at(placement_.self()) == nullptr) return TopologyPtr();
  return Error{fmt::format("this cache {}", control::kCacheHasOutsideKeys)};
}

// Precondition: `next` lists this server for another shard than `own`, or for none.
bool CacheIdentity::stays_with(const Shard& own, const Topology& next) const {
  if (broken(Bug::kCacheIsItsAddress)) return false;
  const bool is_named_so = !options_.backup_file.empty() && options_.name == own.name;
  return listed_in(next) == nullptr || is_named_so || state_.moves().has_arrivals() ||
         has_keys_in(next.units_of(&own));
}

void CacheIdentity::follow(const TopologyPtr& next) {
  const Shard* own = next->find_shard(shard_);
  const Shard* listed = listed_in(*next);
  if (own != nullptr && (own == listed || stays_with(*own, *next))) return apply(next, shard_);
  // The keys of a shard that has left are out of date, also where the new shard has the same slots.
  if (listed == nullptr || (is_continued_by(*next) && !shard_.is_none())) apply(next, {});
  if (listed != nullptr) apply(next, listed->id);
}

}  // namespace ringhold
