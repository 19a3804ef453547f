#include "cluster/control/reconciler.h"

#include <algorithm>
#include <set>
#include <utility>

#include "cluster/control/caches.h"
#include "common/base/limits.h"

namespace ringhold::control {

Output Reconciler::step(MonoTime now, const Event& event) {
  now_ = now;
  std::visit([this](const auto& one) { on(one); }, event);
  return std::exchange(out_, {});
}

void Reconciler::on(const FileRead& event) {
  if (event.origin == Origin::kRenewed) {
    // Somebody may have saved the file between the proxy's write and its read.
    if (!file_ || file_->file.servers != event.file.servers || file_->file.revision != event.file.revision)
      return on(FileRead{event.file});
    // This is no edit, so it cannot conflict with one that another proxy has made meanwhile.
    file_->file = event.file;
    out_.file_status_changed = true;
    return;
  }
  wanted_ = event;
  if (event.origin == Origin::kSaved && file_ && file_->file == event.file)
    wanted_->origin = Origin::kConfirmed;
  if (event.origin != Origin::kGiven) file_ = wanted_;
  if (topology_ == nullptr && !first_file_) first_file_ = event.file;
  tell_basis_of_wanted();
  out_.file_status_changed = true;
  agreed_ = {};
  // An unanswered edit must end first, because its result is the topology for the next one.
  if (under_way_) under_way_->superseded = true;
  pending_.reset();
  list_servers();
  pursue();
}

void Reconciler::on(const EpochRenewed& event) {
  basis_.on_new_epoch(event.file);
  out_.file_status_changed = true;
}

void Reconciler::on(const FileBroken& event) {
  file_.reset();
  pending_ = Pending{event.why, ""};
}

void Reconciler::on(const TopologyTaken& event) {
  const bool is_first = std::exchange(topology_, event.topology) == nullptr;
  if (is_first) authority_led_at_ = now_;
  is_first ? begin_basis() : basis_.on_topology(*topology_);
  tell_basis_of_wanted();
  out_.file_status_changed = true;
  recalled_.reset();
  list_servers();
}

void Reconciler::on(const ServerSaid& event) {
  const auto found = servers_.find(event.address);
  if (found == servers_.end()) return;
  const ServerFacts before = std::exchange(found->second, event.facts);
  found->second.held = event.facts.holds ? event.facts.holds : before.held;
  const ServerFacts& now = found->second;
  if (topology_ != nullptr && before.is_up && before.leads) {
    const Shard& authority = *topology_->find_shard(topology_->authority);
    if (is_replica_of(before, authority) || holds_cache(&before, authority)) authority_led_at_ = now_;
  }
  if (!now.is_up) {
    const bool was_asked = before.is_up && under_way_ && under_way_->request.to == event.address;
    if (was_asked) lose_request();
    // An edit that adds this server may be waiting for its report.
    if (was_asked || (!before.is_up && before.why_down != now.why_down)) pursue();
    return;
  }
  const bool leads_anew = now.leads && (!before.is_up || now.leadership != before.leadership);
  const bool remembers_anew = now.remembered != nullptr && now.remembered != before.remembered;
  if (leads_anew) on_leader();
  if (remembers_anew) on_remembered(now.remembered);
  // It may have to create a shard, or an edit may be waiting for its report.
  const bool was_known = before.has_introduced_itself() && before.knows_keys();
  if (!before.is_up || leads_anew || remembers_anew || (now.has_introduced_itself() && !was_known)) pursue();
}

void Reconciler::on_leader() {
  led_since_ = now_;
  // If the authority has a new leader, the old one may never answer the request. The edit may have been made
  // all the same: the new leader's topology will tell.
  if (!under_way_ || topology_ == nullptr) return;
  const Address& asked = under_way_->request.to;
  const Shard& authority = *topology_->find_shard(topology_->authority);
  const bool was_for_it =
      &authority == topology_->find_shard_at(asked) || is_replica_of(server(asked), authority);
  if (was_for_it && leader_or_first(servers_, authority) != asked) lose_request();
}

void Reconciler::on_remembered(const TopologyPtr& remembered) {
  if (recalled_ == nullptr) recalled_at_ = now_;
  if (recalled_ != nullptr &&
      (remembered->cluster != recalled_->cluster || remembered->version <= recalled_->version))
    return;
  recalled_ = remembered;
  list_servers();
}

void Reconciler::list_servers() {
  std::set<Address> listed;
  if (wanted_) {
    for (const ShardSpec& shard : wanted_->file.servers)
      listed.insert(shard.replicas.begin(), shard.replicas.end());
  }
  for (const TopologyPtr& topology : {topology_, recalled_}) {
    if (topology == nullptr) continue;
    for (const Shard& shard : topology->shards) listed.insert(shard.replicas.begin(), shard.replicas.end());
  }
  // The answer to an edit that was sent on a removed link is lost.
  if (under_way_ && !listed.contains(under_way_->request.to)) lose_request();
  if (std::erase_if(servers_, [&listed](const auto& item) { return !listed.contains(item.first); }) > 0)
    out_.servers_changed = true;
  for (const Address& address : listed) {
    if (servers_.try_emplace(address, ServerFacts{.down_since = now_}).second) out_.servers_changed = true;
  }
}

void Reconciler::pursue() {
  if (under_way_ || (topology_ == nullptr && recall())) return;
  if (topology_ != nullptr && (pursue_founders() || pursue_databases())) return;
  if (!wanted_ && file_ && is_taken_back_request_made()) {
    wanted_ = FileRead{file_->file};
    basis_.catch_up(file_->file);
    tell_basis_of_wanted();
    list_servers();
  }
  if (!wanted_) {
    // An edit that was refused here may have been made through another proxy.
    if (pending_ && file_ && topology_ != nullptr && !differs_from_topology(file_->file)) settle("");
    return;
  }
  if (topology_ == nullptr) {
    pursue_founding();
  } else if (resolve_wanted() && is_wanted_an_edit()) {
    pursue_edit();
  }
}

// The wanted edit is over: made, or, with an error, given up.
void Reconciler::settle(std::string error) {
  wanted_.reset();
  pending_.reset();
  awaited_.clear();
  out_.file_status_changed = true;
  agreed_ = error.empty() ? version() : TopologyVersion{};
  if (error.empty()) return;
  out_.remarks.push_back({error, /*is_error=*/true});
  pending_ = Pending{std::move(error), "the running topology is unchanged"};
}

void Reconciler::wait_for(std::string note) {
  // Log it only once for an edit that is tried repeatedly.
  if (note != awaited_) out_.remarks.push_back({note});
  awaited_ = note;
  pending_ = Pending{"", std::move(note)};
}

}  // namespace ringhold::control
