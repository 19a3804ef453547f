// Edits of servers.json, from the file to the authority's answer.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "cluster/control/caches.h"
#include "cluster/control/founders.h"
#include "cluster/control/lost_authority.h"
#include "cluster/control/reconciler.h"
#include "common/base/limits.h"

namespace ringhold::control {

// --- before it is sent ---

bool Reconciler::resolve_wanted() {
  Result<ServersFile> resolved = resolve_short_form(*topology_, wanted_->file);
  if (!resolved) {
    settle(resolved.error().message);
    return false;
  }
  wanted_->file = std::move(*resolved);
  return true;
}

bool Reconciler::differs_from_topology(const ServersFile& file) const {
  const Result<ServersFile> resolved = resolve_short_form(*topology_, file);
  return !resolved || !describe_difference(topology_->specs(), resolved->servers).empty();
}

bool Reconciler::is_newcomer_awaited() {
  for (const ShardSpec& spec : wanted_->file.servers) {
    for (const Address& address : spec.replicas) {
      if (topology_->find_shard_at(address) != nullptr) continue;
      const ServerFacts& one = server(address);
      const auto waited = now_ - one.down_since;
      const bool may_say = one.is_up ? !one.has_introduced_itself() : !one.was_tried;
      if (!may_say || waited >= limits::kIntroductionPatience) continue;
      wait_for(fmt::format("waiting for {} to identify itself", address.text()));
      look_again_in(limits::kIntroductionPatience - waited);
      return true;
    }
  }
  return false;
}

ShardNews Reconciler::news(const std::vector<ShardSpec>& next) const {
  ShardNews known{founders_of(servers_, topology_->specs(), now_),
                  /*keys_can_move=*/true,
                  caches_in(servers_, *topology_, now_),
                  /*forgotten=*/{},
                  are_all_up(servers_),
                  absent_caches_in(servers_, *topology_, now_)};
  for (ShardFounder& cache : moved_caches(servers_, *topology_, next))
    known.founders.push_back(std::move(cache));
  return known;
}

Result<Topology> Reconciler::preview(const ServersFile& file) const {
  const Result<ServersFile> resolved = resolve_short_form(*topology_, file);
  if (!resolved) return resolved.error();
  const ShardNews known = news(resolved->servers);
  Result<Topology> next = edit_topology(*topology_, *resolved, rng_, /*new_generation=*/false, known);
  if (!next) return next;
  if (std::string refused = caches_that_get_keys(servers_, *next); !refused.empty())
    return Error{std::move(refused)};
  return next;
}

bool Reconciler::is_stopped_by_keys() {
  const Result<Topology> next =
      edit_topology(*topology_, wanted_->file, rng_, /*new_generation=*/false, news(wanted_->file.servers));
  if (!next.ok()) return false;  // the authority will say why
  std::string refused = caches_that_get_keys(servers_, *next);
  if (refused.empty()) return false;
  settle(std::move(refused));
  return true;
}

bool Reconciler::would_strand_keys() {
  auto stranded = find_stranded(servers_, *topology_, wanted_->file.servers);
  if (!stranded) return false;
  if (stranded->may_change) {
    wait_for(std::move(stranded->why));
    look_again_in(limits::kTakeoverAfter);
  } else {
    settle(std::move(stranded->why));
  }
  return true;
}

bool Reconciler::pursue_databases() {
  const std::vector<ShardSpec> specs = topology_->specs();
  const Address& to = leader_or_first(servers_, *topology_->find_shard(topology_->authority));
  if (!topology_->databases.empty() || !are_all_up(servers_)) return false;
  const MonoTime::duration waited =
      asked_for_databases_at_ ? now_ - *asked_for_databases_at_ : limits::kReconnectDelayMax;
  if (waited < limits::kReconnectDelayMax) {
    look_again_in(limits::kReconnectDelayMax - waited);
    return false;
  }
  asked_for_databases_at_ = now_;
  request(to, version(), specs, /*takeover=*/false, EditAsk::kMovingEdit);
  under_way_->superseded = true;  // it does not come from the file
  return true;
}

bool Reconciler::is_ahead_of_servers() {
  if (places_database_0(wanted_->file.servers) &&
      (topology_ == nullptr || !needs_newest_format(*topology_))) {
    const auto old =
        std::ranges::find_if(servers_, [](const auto& one) { return one.second.level < kLevelOfOneShard; });
    if (old != servers_.end()) {
      wait_for(fmt::format(
          R"(a file with "databases": [0] takes effect once all servers run release 0.5.0, and {} {})",
          old->first.text(), old->second.is_up ? "does not" : "is down"));
      look_again_in(limits::kTakeoverAfter);
      return true;
    }
  }
  const bool have_places = topology_ != nullptr ? !topology_->databases.empty() : are_all_up(servers_);
  if (have_places || (!names_databases(wanted_->file.servers) && !wanted_->file.revision)) return false;
  wait_for("a file with \"databases\" or \"revision\" takes effect once all servers are up");
  look_again_in(limits::kTakeoverAfter);
  return true;
}

void Reconciler::pursue_edit() {
  if (is_newcomer_awaited() || is_ahead_of_servers()) return;
  const std::vector<ShardSpec>& specs = wanted_->file.servers;
  if (std::string refused = replicated_caches_in(servers_, specs); !refused.empty())
    return settle(std::move(refused));
  if (const auto twin = find_duplicate(servers_, specs, topology_.get()))
    return twin->may_be_stale_dns ? wait_for(twin->error + ", unless DNS is out of date")
                                  : settle(twin->error);
  // A shard that this cluster has forgotten deletes its keys in a moment.
  if (std::string why = outside_keys_in(servers_, specs, topology_.get()); !why.empty()) {
    look_again_in(limits::kTakeoverAfter);
    return wait_for(std::move(why));
  }
  if (is_stopped_by_keys() || would_strand_keys()) return;
  const Address& to = decider_of_wanted();
  if (!server(to).is_up) return wait_for_authority(*topology_->find_shard(topology_->authority), to);
  request_wanted(to, topology_->version);
}

const Address& Reconciler::decider_of_wanted() const {
  const Shard& authority = *topology_->find_shard(topology_->authority);
  for (const ShardSpec& spec : wanted_->file.servers) {
    if (spec.name == authority.name && !moved_caches(servers_, *topology_, {spec}).empty())
      return spec.replicas.front();
  }
  return leader_or_first(servers_, authority);
}

// An authority that does not answer may only be paused or cut off, so only CLUSTER FORGET replaces it.
void Reconciler::wait_for_authority(const Shard& authority, const Address& asked) {
  const auto is_running = [&](const Address& address) {
    return server(address).is_up && is_replica_of(server(address), authority);
  };
  const std::string advice =
      std::ranges::none_of(authority.replicas, is_running)
          ? fmt::format("; if it is lost for good: `ringhold cluster forget {}`", authority.name)
          : "";
  wait_for(fmt::format("shard '{}' at {}, which decides the topology, is down ({}){}", authority.name,
                       asked.text(), server(asked).why_down, advice));
}

// --- under way ---

void Reconciler::request(const Address& to, TopologyVersion expected, const std::vector<ShardSpec>& specs,
                         bool takeover, EditAsk ask) {
  under_way_ =
      UnderWay{{next_request_++, to, expected, takeover, specs, founders_of(servers_, specs, now_), ask}};
  EditRequest& made = under_way_->request;
  std::vector<ShardFounder> caches;
  if (topology_ != nullptr) {
    caches = moved_caches(servers_, *topology_, specs);
  } else if (auto founding = founding_on_caches(servers_, specs)) {
    caches = std::move(founding->caches);
  }
  made.founders.insert(made.founders.end(), caches.begin(), caches.end());
  if (ask == EditAsk::kMovingEdit) made.know_databases = are_all_up(servers_);
  if (ask == EditAsk::kMovingEdit && topology_ != nullptr) {
    made.caches = caches_in(servers_, *topology_, now_);
    made.absent_caches = absent_caches_in(servers_, *topology_, now_);
  }
  out_.request = under_way_->request;
}

void Reconciler::request_wanted(const Address& to, TopologyVersion expected) {
  const bool is_plain = topology_ == nullptr && !are_all_up(servers_);
  request(to, expected, wanted_->file.servers, /*takeover=*/false,
          is_plain ? EditAsk::kEdit : EditAsk::kMovingEdit);
  under_way_->request.revision = out_.request->revision = wanted_->file.revision;
  pending_ = Pending{"", "being applied"};
}

void Reconciler::lose_request() {
  const EditRequest& request = under_way_->request;
  // Of several lost requests for the same topology, at most one is made; those for earlier topologies can no
  // longer be made.
  std::erase_if(lost_, [&request](const EditRequest& lost) {
    return lost.expected != request.expected || lost.specs == request.specs;
  });
  lost_.push_back(request);
  under_way_.reset();
}

bool Reconciler::is_lost_request_made() const {
  return std::any_of(lost_.begin(), lost_.end(), [this](const EditRequest& lost) {
    return lost.expected < topology_->version && lost.specs == topology_->specs();
  });
}

// A new leader applies the edits in its log at once. If the same edit appears later, an operator has made it.
bool Reconciler::is_taken_back_request_made() const {
  return !agreed_.is_none() && !lost_.empty() && lost_.front().expected == agreed_ &&
         is_lost_request_made() && now_ - led_since_ < limits::kRecallPatience;
}

void Reconciler::on(const ChangeAsked& event) {
  if (topology_ == nullptr) return;
  const Shard& authority = *topology_->find_shard(topology_->authority);
  const Address& to = leader_or_first(servers_, authority);
  if (event.forgotten == authority.name && !is_led(servers_, authority)) return forget_authority(event);
  if (under_way_ || !server(to).is_up) {
    out_.refusal = "the authority cannot be reached at the moment; see `ringhold status`";
    return;
  }
  request(to, version(), topology_->specs(), /*takeover=*/false, EditAsk::kMovingEdit);
  under_way_->superseded = true;  // it does not come from the file
  under_way_->request.change = event;
  out_.request = under_way_->request;
}

// The request does not depend on the file, so that all proxies ask the same shard for the same.
void Reconciler::forget_authority(const ChangeAsked& change) {
  out_.refusal = why_authority_cannot_be_replaced(servers_, *topology_, now_ - authority_led_at_);
  if (!out_.refusal.empty()) return;
  if (under_way_) lose_request();
  std::vector<ShardSpec> specs = topology_->specs();
  std::erase_if(specs, [&change](const ShardSpec& spec) { return spec.name == change.forgotten; });
  request(leader_or_first(servers_, *successor_of_lost_authority(*topology_)), version(), specs,
          /*takeover=*/true, EditAsk::kMovingEdit);
  under_way_->superseded = true;  // it does not come from the file
  under_way_->request.change = change;
  out_.request = under_way_->request;
}

// --- answered ---

void Reconciler::on(const EditAnswered& event) {
  const EditResultMessage& result = event.result;
  if (!under_way_ || under_way_->request.number != result.request) return;
  const UnderWay edit = *under_way_;
  if (result.status == EditStatus::kNotAuthority) {
    lose_request();
  } else {
    under_way_.reset();
  }
  if (edit.superseded) {
    // A refused request would be refused again.
    if (result.status != EditStatus::kNotAuthority) return pursue();
    return look_again_in(limits::kReconnectDelayMax);
  }
  switch (result.status) {
    case EditStatus::kApplied:
      settle("");
      return pursue();  // servers of a new shard may have said meanwhile who they are
    case EditStatus::kRefused:
      return settle(result.message);
    case EditStatus::kConflict:
      return on_conflict(result.message, edit.request.expected);
    case EditStatus::kNotAuthority:
      wait_for(result.message);
      if (version() != edit.request.expected) return pursue();
      return look_again_in(limits::kReconnectDelayMax);  // it may be ready in a moment, and will not say so
    case EditStatus::kNotReady:
      return;  // this answers other questions
  }
}

// The authority has sent its topology before this answer, and the edit is judged again by that.
void Reconciler::on_conflict(const std::string& message, TopologyVersion expected) {
  if (version() != expected) return pursue();
  settle(fmt::format("{}; check the difference, and save the file again to apply it all the same", message));
}

}  // namespace ringhold::control
