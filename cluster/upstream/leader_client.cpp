#include "cluster/upstream/leader_client.h"

#include <fmt/format.h>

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
      shard_name_(shard.name),
      replicas_(shard.replicas),
      why_unanswered_(fmt::format("shard '{}' has no leader", shard.name)),
      retry_timer_(world.scheduler.make_timer([this] { send_to_leader(); })) {
  for (const Address& address : replicas_) connect(address, spread);
}

void LeaderClient::ask(Request request, Done done) {
  INVARIANT(!done_);
  request_ = std::move(request);
  done_ = std::move(done);
  first_request_number_ = next_request_number_;
  send_to_leader();
}

bool LeaderClient::matches(const Shard& shard) const {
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

void LeaderClient::send_to_leader() {
  // The loop uses an index, because send_if_leader() may add links.
  for (std::size_t i = 0; i < links_.size(); ++i) send_if_leader(*links_[i]);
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
void LeaderClient::send_if_leader(PeerLink& link) {
  if (!link.up() || link.leadership().shard != shard_) return;
  if (!link.leads()) {
    if (const auto leader = parse_address(link.leadership().leader); leader.ok()) connect(*leader);
    return;
  }
  if (!done_) return;
  EditMessage message;
  message.request = next_request_number_++;
  message.expected = request_.version;
  message.ask = request_.ask;
  const std::string payload = request_.payload();
  message.payload = payload;
  link.show_topology();  // The leader needs the topology to judge the request.
  for (const ScriptText& script : scripts_)
    write_message(link.output(), ScriptMessage{script.text, script.is_loaded, script.tenant});
  write_message(link.output(), message);
  link.flush();
}

void LeaderClient::record_link_failure(const PeerLink& link) {
  why_unanswered_ = fmt::format("shard '{}' does not answer: {}", shard_name_, link.down_reason());
}

void LeaderClient::on_link_edit_result(PeerLink& link, const EditResultMessage& result) {
  if (!done_ || result.request < first_request_number_) return;
  if (result.ask != request_.ask || result.status == EditStatus::kNotReady) {
    const bool is_old = result.ask != request_.ask;
    why_unanswered_ = fmt::format("{}: {}", link.address().text(),
                                  is_old ? "its release is too old: upgrade it" : result.message);
    retry_timer_->start(limits::kRetryPause);
    return;
  }
  retry_timer_->stop();
  scripts_.clear();
  world_.scheduler.defer(guard_.wrap([result, done = std::exchange(done_, nullptr)] { done(result); }));
}

}  // namespace ringhold
