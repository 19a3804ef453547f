// Creating a cluster, restoring it after all servers were down, and choosing the founders of shards.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "cluster/control/caches.h"
#include "cluster/control/founders.h"
#include "cluster/control/reconciler.h"
#include "common/base/limits.h"

namespace ringhold::control {

namespace {

// Of very many only the first.
std::string name_some(const std::vector<std::string>& all) {
  constexpr std::size_t kNamed = 20;
  if (all.size() <= kNamed) return fmt::format("{}", fmt::join(all, ", "));
  return fmt::format("{} and {} more", fmt::join(all.begin(), all.begin() + kNamed, ", "),
                     all.size() - kNamed);
}

}  // namespace

// Every restored topology was once decided by the authority, so the newest one was the cluster's last state.
// It is adopted only after all servers have answered, but a server that never comes back must not block the
// others for ever.
bool Reconciler::recall() {
  std::vector<std::string> missing;
  for (const auto& [address, server] : servers_) {
    if (!server.is_up) {
      missing.push_back(fmt::format("{} ({})", address.text(), server.why_down));
    } else if (!server.version.is_none() || (server.remembers && server.remembered == nullptr)) {
      return true;  // its topology is about to arrive
    } else if (server.remembered != nullptr && server.remembered->cluster != recalled_->cluster) {
      const Servers::value_type* other = holder_of_newest(server.remembered->cluster);
      if (other == nullptr) {
        missing.push_back(fmt::format("{} (it now belongs to another cluster)", address.text()));
        continue;
      }
      if (const Servers::value_type* first = holder_of_newest(recalled_->cluster); first != nullptr) {
        wait_for(
            fmt::format("{} was part of cluster {}, {} of cluster {}; remove one of them from servers.json, "
                        "or move its backup away",
                        first->first.text(), recalled_->cluster.hex(), other->first.text(),
                        other->second.remembered->cluster.hex()));
        look_again_in(limits::kReconnectDelayMax);  // there is no event if a server is stopped for good
        return true;
      }
      // No listed server remembers the first cluster any more.
      recalled_ = other->second.remembered;
      recalled_at_ = now_;
      list_servers();
      return recall();
    }
  }
  if (recalled_ == nullptr) return false;
  const std::string version = recalled_->version.text();
  const auto waited = now_ - recalled_at_;
  if (!missing.empty() && waited < limits::kRecallPatience) {
    wait_for(fmt::format("restoring topology {}", version));
    pending_->note += "; waiting for " + name_some(missing);
    look_again_in(limits::kRecallPatience - waited);
    return true;
  }
  out_.remarks.push_back(
      {fmt::format("restored topology {}, the newest one that the servers had{}", version,
                   missing.empty() ? "" : fmt::format("; no answer from: {}", name_some(missing)))});
  out_.take_up = recalled_;
  return true;
}

const Servers::value_type* Reconciler::holder_of_newest(const Id128& cluster) const {
  const Servers::value_type* best = nullptr;
  for (const Servers::value_type& item : servers_) {
    const auto& [address, server] = item;
    if (!server.is_up || server.remembered == nullptr || server.remembered->cluster != cluster) continue;
    const auto lists = [&address = address](const ShardSpec& spec) {
      return std::find(spec.replicas.begin(), spec.replicas.end(), address) != spec.replicas.end();
    };
    const bool is_listed =
        !wanted_ || std::any_of(wanted_->file.servers.begin(), wanted_->file.servers.end(), lists);
    if (is_listed && (best == nullptr || server.remembered->version > best->second.remembered->version))
      best = &item;
  }
  return best;
}

// Precondition for creating a cluster: every listed server has reported that it has no topology.
void Reconciler::pursue_founding() {
  std::vector<std::string> missing;
  bool are_all_tried = true;
  bool has_answer = false;
  for (const ShardSpec& shard : wanted_->file.servers) {
    for (const Address& address : shard.replicas) {
      const ServerFacts& one = server(address);
      are_all_tried = are_all_tried && (one.is_up || one.was_tried);
      has_answer = has_answer || one.is_up;
      if (!one.is_up) {
        missing.push_back(fmt::format("shard '{}' at {} ({})", shard.name, address.text(), one.why_down));
      } else if (!one.version.is_none() || !one.has_introduced_itself()) {
        return;  // its topology or its identity is about to arrive
      }
    }
  }
  // A server's second address is among the missing ones.
  if (const auto twin = find_duplicate(servers_, wanted_->file.servers, /*running=*/nullptr))
    return wait_for(twin->error);
  if (!missing.empty()) {
    // Until some have answered, there may well be a cluster. The log has a line for each server already.
    const std::string_view why = are_all_tried && has_answer
                                     ? "the cluster will be created once every server has answered"
                                     : "no server has shown a topology yet";
    if (are_all_tried) wait_for(std::string(why));
    pending_ = Pending{"", fmt::format("{}; waiting for {}", why, name_some(missing))};
    return;
  }
  if (std::string why = why_not_founded(); !why.empty()) {
    look_again_in(limits::kTakeoverAfter);  // there is no event when a server's keys are deleted
    return wait_for(std::move(why));
  }
  if (is_ahead_of_servers()) return;
  for (const ShardSpec& spec : wanted_->file.servers) {
    const Address& founder = founder_of(servers_, spec);
    const ServerFacts& one = server(founder);
    // If the leader's address is not listed, the request is sent anyway: the server's answer explains the
    // problem.
    const bool is_led = leader_of(servers_, one.holds->shard) != nullptr || !one.leadership.leader.empty();
    if (one.holds->shard.is_none() || is_led) continue;
    look_again_in(limits::kReconnectDelayMax);
    return wait_for(fmt::format("{} has a replica of shard '{}', which has no leader at the moment",
                                founder.text(), spec.name));
  }
  const auto on_caches = founding_on_caches(servers_, wanted_->file.servers);
  request_wanted(on_caches ? on_caches->founder : founder_of(servers_, wanted_->file.servers.front()), {});
}

std::string Reconciler::why_not_founded() const {
  const std::vector<ShardSpec>& specs = wanted_->file.servers;
  for (std::string why : {replicated_caches_in(servers_, specs), mixed_shards_in(servers_, specs)}) {
    if (!why.empty()) return why;
  }
  return founding_on_caches(servers_, specs) ? std::string()
                                             : outside_keys_in(servers_, specs, /*running=*/nullptr);
}

bool Reconciler::pursue_founders() {
  const std::vector<ShardSpec> specs = topology_->specs();
  for (const ShardSpec& spec : specs) {
    if (!topology_->find_shard(spec.name)->is_durable() && !is_heard(servers_, spec, now_))
      look_again_in(limits::kRecallPatience);
  }
  Topology next = *topology_;
  if (!name_founders(next, founders_of(servers_, specs, now_))) {
    names_founders_at_.reset();
    return false;
  }
  if (!names_founders_at_) names_founders_at_ = now_ + limits::kFounderPatience;
  if (now_ < *names_founders_at_) {
    look_again_in(*names_founders_at_ - now_);
    return false;
  }
  const Address& to = leader_or_first(servers_, *topology_->find_shard(topology_->authority));
  if (!server(to).is_up) return false;
  request(to, topology_->version, specs, /*takeover=*/false, EditAsk::kEdit);
  under_way_->superseded = true;  // it does not come from the file, which is checked afterwards
  return true;
}

}  // namespace ringhold::control
