#include "dataserver/migration/leader_client.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/base/limits.h"

namespace ringhold {

LeaderClient::LeaderClient(const World& world, TopologyHolder& topology, const Shard& shard,
                           std::chrono::milliseconds spread)
    : world_(world),
      topology_(topology),
      shard_(shard.is_durable() ? shard.id : Id128{}),
      name_(shard.name),
      replicas_(shard.replicas),
      why_silent_(fmt::format("shard '{}' has no leader", shard.name)),
      timer_(world.scheduler.make_timer([this] { ask_all(); })) {
  for (const Address& address : replicas_) connect(address, spread);
}

void LeaderClient::ask(Question question, Done done) {
  INVARIANT(!done_);
  question_ = std::move(question);
  done_ = std::move(done);
  first_request_ = next_request_;
  ask_all();
}

bool LeaderClient::leads_to(const Shard& shard) const {
  return replicas_ == shard.replicas && shard_ == (shard.is_durable() ? shard.id : Id128{});
}

bool LeaderClient::has_leader() const {
  return std::any_of(links_.begin(), links_.end(), [this](const auto& link) {
    return link->up() && link->leads() && link->leadership().shard == shard_;
  });
}

void LeaderClient::show_topology() {
  for (const auto& link : links_) link->show_topology();
}

bool LeaderClient::has_shown_topology() const {
  return std::all_of(links_.begin(), links_.end(), [this](const auto& link) {
    return !link->up() || link->peer_version() >= topology_.version();
  });
}

void LeaderClient::ask_all() {
  // There may be more of them afterwards.
  for (std::size_t i = 0; i < links_.size(); ++i) ask_at(*links_[i]);
}

void LeaderClient::connect(const Address& address, std::chrono::milliseconds spread) {
  const bool is_there = std::any_of(links_.begin(), links_.end(),
                                    [&address](const auto& link) { return link->address() == address; });
  if (is_there || links_.size() >= 2 * limits::kReplicasMax) return;
  PeerLinkHandler& handler = *this;
  PeerLinkOptions options{.address = address, .name = "data server", .spread = spread};
  links_.push_back(std::make_unique<PeerLink>(world_, std::move(options), topology_, handler));
}

// A follower knows the leader's address, even if the topology has a wrong one.
void LeaderClient::ask_at(PeerLink& link) {
  if (!link.up() || link.leadership().shard != shard_) return;
  if (!link.leads()) {
    if (const auto leader = parse_address(link.leadership().leader); leader.ok()) connect(*leader);
    return;
  }
  if (!done_) return;
  EditMessage message;
  message.request = next_request_++;
  message.expected = question_.version;
  message.ask = question_.ask;
  const std::string payload = question_.payload();
  message.payload = payload;
  link.show_topology();  // by which the question is judged
  if (link.peer_level() >= kLevelOfScripts) {
    for (const ScriptText& script : scripts_)
      write_message(link.output(), ScriptMessage{script.text, script.is_loaded});
  }
  write_message(link.output(), message);
  link.flush();
}

void LeaderClient::note_silence(const PeerLink& link) {
  why_silent_ = fmt::format("shard '{}' does not answer: {}", name_, link.down_reason());
}

void LeaderClient::on_link_edit_result(PeerLink& link, const EditResultMessage& result) {
  if (!done_ || result.request < first_request_) return;
  if (result.ask != question_.ask || result.status == EditStatus::kNotReady) {
    const bool is_old = result.ask != question_.ask;
    why_silent_ = fmt::format("{}: {}", link.address().text(),
                              is_old ? "its release is too old: upgrade it" : result.message);
    timer_->start(limits::kRetryPause);
    return;
  }
  timer_->stop();
  scripts_.clear();
  world_.scheduler.defer(guard_.wrap([result, done = std::exchange(done_, nullptr)] { done(result); }));
}

}  // namespace ringhold
