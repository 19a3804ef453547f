#include "dataserver/shard/cache_identity.h"

#include <fmt/format.h>

#include <string>
#include <utility>

#include "cluster/control/part.h"
#include "common/base/bug.h"
#include "common/base/text.h"
#include "common/tenants/tenants.h"

namespace ringhold {

void CacheIdentity::restore(TopologyPtr topology, const Id128& shard) {
  topology_ = std::move(topology);
  shard_ = shard;
  if (on_change) on_change();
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

std::optional<NamedKey> CacheIdentity::any_key_in(const SlotSet& units) const {
  Store& store = state_.store();
  std::optional<NamedKey> key;
  for_each_unit(store.size() == 0 ? SlotSet() : units, [&](std::uint32_t unit) {
    for_each_slot_of(unit, [&](Slot slot) {
      if (key || store.slot_size(slot) == 0) return;
      key = NamedKey{.database = database_of(slot), .name = std::string(store.keys_in_slot(slot, 1).front())};
    });
  });
  return key;
}

Result<TopologyPtr> CacheIdentity::admit(TopologyPtr first) const {
  // Prefer this cache's own topology if it is newer. This happens if the cache has moved to another address,
  // and the other servers have missed its last topology.
  if (topology_ != nullptr && topology_->cluster == first->cluster && first->version < topology_->version)
    first = topology_;
  const Shard* own = first->find_shard(shard_);
  SlotSet lost = units_where(first->units(), [](std::uint32_t /*unit*/) { return true; }) &
                 ~first->units_of(own != nullptr ? own : listed_in(*first));
  lost |= units_of(TenantTable::of_users(first->users).cleared_since(state_.store().tenants()));
  if (is_continued_by(*first)) lost &= ~topology_->units_of(topology_->find_shard(shard_));
  const std::optional<NamedKey> stray = any_key_in(lost);
  if (!stray || broken("founding-ignores-keys")) return first;
  // So far only the proxy's servers.json lists this server, and the proxy holds that edit back.
  if (first->find_shard_at(placement_.self()) == nullptr) return TopologyPtr();
  if (own == nullptr) return Error{fmt::format("this cache {}", control::kCacheHasOutsideKeys)};
  return Error{
      fmt::format("while it ran alone, this cache has taken keys that belong to other shards: delete them at "
                  "that server, "
                  "such as '{}' in database {}",
                  printable(stray->name), stray->database.number)};
}

// Returns true if the cache should remain the shard `own`. Precondition: `next` lists this server for a
// different shard, or does not list it.
bool CacheIdentity::should_remain_shard(const Shard& own, const Topology& next) const {
  if (broken("cache-is-its-address")) return false;
  const bool is_named_so = !options_.backup_file.empty() && options_.name == own.name;
  return listed_in(next) == nullptr || is_named_so || state_.moves().has_arrivals() ||
         any_key_in(next.units_of(&own)).has_value();
}

void CacheIdentity::follow(const TopologyPtr& next) {
  const Shard* own = next->find_shard(shard_);
  const Shard* listed = listed_in(*next);
  if (own != nullptr && (own == listed || should_remain_shard(*own, *next))) return apply(next, shard_);
  // The keys of a shard that has left the cluster are stale. Delete them, even if the new shard has the same
  // slots.
  if (listed == nullptr || (is_continued_by(*next) && !shard_.is_none())) apply(next, {});
  if (listed != nullptr) apply(next, listed->id);
}

}  // namespace ringhold
