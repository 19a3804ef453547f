#include "dataserver/dispatch/forwarder.h"

#include "cluster/topology/server_address.h"

namespace ringhold {

Forwarder::Forwarder(const World& world, const DataServerOptions& options, LocalShard& shard)
    : options_(options),
      shard_(shard),
      router_(world,
              {.conns = 1,
               .deadline = options.deadline,
               .caller = std::string(kDataServerCaller),
               .lazy = true,
               .has_all_keys = [&shard] { return shard.accepts_all_keys(); }},
              shard.placement().topology()),
      leaders_(world, router_) {}

const Shard* Forwarder::own_shard() const {
  if (!can_forward()) return nullptr;
  const Topology& topology = *router_.topology();
  return router_.is_alone() ? &topology.shards.front() : topology.find_shard_at(shard_.placement().self());
}

Shard Forwarder::standalone_shard() const {
  const control::Self self = shard_.identity();
  return {.name = options_.name.empty() ? self.address.text() : options_.name, .id = self.shard};
}

void Forwarder::reach_itself() {
  if (can_forward() || shard_.members() != nullptr || shard_.placement().ownership().count() == 0) return;
  Shard shard = standalone_shard();
  shard.replicas.push_back(shard_.placement().self());
  router_.go_alone(shard);
}

void Forwarder::on_members_changed() {
  const raft::Membership* members = shard_.members();
  if (!router_.is_alone() || members == nullptr || *members == members_) return;
  members_ = *members;
  Shard shard = standalone_shard();
  for (const raft::Member& member : members_.members()) {
    if (const auto address = parse_server_address(member.address); address.ok())
      shard.replicas.push_back(*address);
  }
  if (!shard.replicas.empty()) router_.go_alone(shard);
}

}  // namespace ringhold
