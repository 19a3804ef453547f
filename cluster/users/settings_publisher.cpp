#include "cluster/users/settings_publisher.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/limits.h"
#include "common/process/shard_parameters.h"

namespace ringhold {

SettingsPublisher::SettingsPublisher(const World& world, TopologyHolder& topology)
    : world_(world), topology_(topology), timer_(world.scheduler.make_timer([this] { proceed(); })) {}

void SettingsPublisher::publish(Request request, Done done) {
  if (changes_.size() >= kSettingsChangesMax)
    return world_.scheduler.defer(guard_.wrap([done = std::move(done)] { done({kTooManySettingsChanges}); }));
  changes_.push_back({std::move(request), std::move(done), world_.clock.turn_time() + kSettingsTimeout});
  timer_->start({});
}

// No link's callback is on the stack here or in on_answer(), so both may destroy clients.
void SettingsPublisher::proceed() {
  if (changes_.empty()) return clients_.clear();
  if (world_.clock.turn_time() >= changes_.front().deadline) return give_up();
  timer_->start(limits::kRetryPause);
  if (topology_.current() == nullptr) return;
  if (has_outdated_clients()) {
    clients_.clear();
    awaited_.clear();
  }
  if (awaited_.empty()) begin(changes_.front());
}

bool SettingsPublisher::has_outdated_clients() const {
  const Topology& topology = *topology_.current();
  if (step_ == Step::kStore && !awaited_.empty() &&
      !awaited_.contains(topology.find_shard(topology.authority)->id))
    return true;
  return std::ranges::any_of(clients_, [&topology](const auto& item) {
    const Shard* shard = topology.find_shard(item.first);
    return shard == nullptr || !item.second->matches(*shard);
  });
}

std::optional<SettingsChange> SettingsPublisher::change_for(const Request& request) const {
  SettingsChange change{.values = request.values, .keeps_set_values = request.keeps_set_values};
  const auto is_of_shard = [](const auto& item) { return is_memory_setting(item.first); };
  if (!request.server || std::ranges::none_of(request.values, is_of_shard)) return change;
  const Shard* own = topology_.current()->find_shard_at(*request.server);
  if (own == nullptr) return std::nullopt;
  change.shard = own->name;
  return change;
}

void SettingsPublisher::begin(Change& change) {
  const TopologyPtr topology = topology_.current();
  const std::optional<SettingsChange> wanted = change_for(change.request);
  if (!wanted) return finish({"ERR this server belongs to no shard: send the command to a proxy"});
  const Shard& authority = *topology->find_shard(topology->authority);
  const ClusterSettings next = change.is_stored ? topology->settings : changed_settings(*topology, *wanted);
  if (next == topology->settings) {
    step_ = Step::kConfirm;
  } else {
    step_ = topology->settings.empty() && !change.is_supported ? Step::kProbe : Step::kStore;
  }
  if (step_ == Step::kStore) {
    change.was_sent = true;
    return ask(authority, EditAsk::kSettings, next.encode());
  }
  const bool concerns_all =
      step_ == Step::kProbe || wanted->shard.empty() ||
      !std::ranges::all_of(wanted->values, [](const auto& item) { return is_memory_setting(item.first); });
  // A shard that serves nothing gets its first slots by a later topology, which has the settings.
  for (const Shard& shard : topology->shards) {
    if (&shard == &authority || ((concerns_all || shard.name == wanted->shard) && topology->serves(shard)))
      ask(shard, step_ == Step::kProbe ? EditAsk::kUsers : EditAsk::kSettings, {});
  }
}

void SettingsPublisher::ask(const Shard& shard, EditAsk ask, const std::string& payload) {
  std::unique_ptr<LeaderClient>& client = clients_[shard.id];
  if (client == nullptr)
    client = std::make_unique<LeaderClient>(world_, topology_, shard, std::chrono::milliseconds(0));
  awaited_.insert(shard.id);
  client->show_topology();
  client->ask({ask, topology_.version(), [payload] { return payload; }},
              [this, id = shard.id](const EditResultMessage& result) { on_answer(id, result); });
}

void SettingsPublisher::on_answer(const Id128& shard, const EditResultMessage& result) {
  Change& change = changes_.front();
  awaited_.erase(shard);
  if (step_ == Step::kProbe && result.level < kLevelOfClusterSettings) {
    const Shard* older = topology_.current()->find_shard(shard);
    const std::string who =
        fmt::format("a proxy, or a server of shard '{}',", older != nullptr ? older->name : shard.hex());
    return finish({settings_need_upgrade(who), /*needs_upgrade=*/true});
  }
  if (result.status == EditStatus::kRefused) return finish({"ERR " + result.message});
  if (!awaited_.empty()) return;
  if (step_ == Step::kConfirm) {
    // If the change seemed to be unnecessary, the authority's answer has brought the newest topology.
    const Topology& topology = *topology_.current();
    const std::optional<SettingsChange> wanted = change_for(change.request);
    if (change.is_stored || (wanted && changed_settings(topology, *wanted) == topology.settings))
      return finish({});
  }
  change.is_supported = true;
  change.is_stored = step_ == Step::kStore && result.status == EditStatus::kApplied;
  timer_->start({});
}

void SettingsPublisher::give_up() {
  const Change& change = changes_.front();
  std::string why = topology_.current() == nullptr ? "no topology is known yet" : "other changes came first";
  if (!awaited_.empty()) why = clients_.at(*awaited_.begin())->why_unanswered();
  if (change.is_stored)
    return finish(
        {fmt::format("UNCERTAIN {}; the settings are stored, but may not be in force there yet", why)});
  finish({change.was_sent ? fmt::format("UNCERTAIN {}; whether the command took effect is unknown", why)
                          : fmt::format("CLUSTERDOWN {}; the command was not executed", why)});
}

void SettingsPublisher::finish(const SettingsOutcome& outcome) {
  for (const Id128& shard : std::exchange(awaited_, {})) clients_.erase(shard);
  world_.scheduler.defer(guard_.wrap([done = std::move(changes_.front().done), outcome] { done(outcome); }));
  changes_.pop_front();
  // The links stay open for a while, because applications often set several parameters in a row.
  timer_->start(changes_.empty() ? kSettingsTimeout : std::chrono::seconds(0));
}

void SettingsPublisher::report_waits(WaitReport& waits) const {
  if (changes_.empty()) return;
  waits.add(WaitName("settings"), changes_.front().deadline - kSettingsTimeout,
            "a change of the settings waits for the shards");
}

}  // namespace ringhold
