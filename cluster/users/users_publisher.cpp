#include "cluster/users/users_publisher.h"

#include <algorithm>
#include <utility>

namespace ringhold {

void UsersPublisher::publish(const std::string& expected, const std::string& users,
                             std::function<void(bool is_made)> done) {
  payload_ = encode_users_change(expected, users);
  done_ = std::move(done);
  const Topology& topology = *topology_.current();
  if (!topology.users.empty()) return ask_authority();
  for (const Shard& shard : topology.shards) {
    probes_[shard.id] =
        std::make_unique<LeaderClient>(world_, topology_, shard, std::chrono::milliseconds(0));
    probes_[shard.id]->ask({EditAsk::kUsers, topology.version, [] { return std::string(); }},
                           [this, id = shard.id](const EditResultMessage& /*result*/) {
                             probes_.erase(id);
                             if (probes_.empty()) ask_authority();
                           });
  }
}

void UsersPublisher::ask_authority() {
  const Topology& topology = *topology_.current();
  if (authority_ == nullptr) {
    authority_ = std::make_unique<LeaderClient>(world_, topology_, *topology.find_shard(topology.authority),
                                                std::chrono::milliseconds(0));
  }
  authority_->ask(
      {EditAsk::kUsers, topology.version, [this] { return payload_; }},
      [done = done_](const EditResultMessage& result) { done(result.status == EditStatus::kApplied); });
}

bool UsersPublisher::is_outdated() const {
  const Topology& topology = *topology_.current();
  if (authority_ != nullptr && !authority_->matches(*topology.find_shard(topology.authority))) return true;
  return std::any_of(probes_.begin(), probes_.end(), [&topology](const auto& probe) {
    const Shard* shard = topology.find_shard(probe.first);
    return shard == nullptr || !probe.second->matches(*shard);
  });
}

std::string UsersPublisher::why_unanswered() const {
  return (probes_.empty() ? authority_ : probes_.begin()->second)->why_unanswered();
}

}  // namespace ringhold
