#include "dataserver/dispatch/forwarder.h"

#include <array>
#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

#include "cluster/topology/server_address.h"

namespace ringhold {

Forwarder::Forwarder(const World& world, const DataServerOptions& options, LocalShard& shard)
    : options_(options),
      clock_(world.clock),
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

// A shard that does not answer keeps each request for a deadline, so their number is limited.
void Forwarder::announce_cluster_host(std::string_view host) {
  constexpr std::size_t kRequestsMax = 10'000;
  const UnixMs now = clock_.wall_ms();
  shard_.cluster_hosts().add(host, now);
  const CommandRow& row = command_row(CommandId::kSetClusterHost);
  const std::string time = std::to_string(now);
  const std::array<std::string_view, 3> args = {row.name, host, time};
  if (announcer_.backlog().requests < kRequestsMax) announcer_.submit({row, args}, *this, 0);
}

// The hosts travel round the shards, so each server needs only one link for them.
void Forwarder::pass_on_cluster_hosts() {
  constexpr std::chrono::milliseconds kInterval{500};
  if (shard_.cluster_hosts().all().empty() || clock_.turn_time() < passes_on_at_ ||
      announcer_.backlog().requests > 0)
    return;
  const Shard* own = own_shard();
  if (own == nullptr || router_.topology()->shards.size() < 2) return;
  passes_on_at_ = clock_.turn_time() + kInterval;
  const CommandRow& row = command_row(CommandId::kSetClusterHost);
  std::vector<std::string> words = {std::string(row.name)};
  for (const auto& [host, asked_at] : shard_.cluster_hosts().all())
    words.insert(words.end(), {host, std::to_string(asked_at)});
  const std::vector<std::string_view> args(words.begin(), words.end());
  const std::vector<Shard>& shards = router_.topology()->shards;
  announcer_.submit_to_shard({row, args}, (own == &shards.back() ? shards.front() : own[1]).name, *this, 0);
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
