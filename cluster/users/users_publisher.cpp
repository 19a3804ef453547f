#include "cluster/users/users_publisher.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/acl/user_set.h"
#include "common/base/limits.h"

namespace ringhold {

void UsersPublisher::publish(const std::string& expected, const std::string& users,
                             std::function<void(bool is_made)> done) {
  payload_ = encode_users_change(expected, users);
  done_ = std::move(done);
  const Topology& topology = *topology_.current();
  const ReleaseLevel level = acl::level_of_users(users);
  if (level <= acl::level_of_users(topology.users)) return ask_authority();
  for (const Shard& shard : topology.shards) {
    probes_[shard.id] =
        std::make_unique<LeaderClient>(world_, topology_, shard, std::chrono::milliseconds(0));
    probes_[shard.id]->ask({EditAsk::kUsers, topology.version, [] { return std::string(); }},
                           [this, level, id = shard.id, name = shard.name](const EditResultMessage& result) {
                             if (std::max(result.level, kLevelOfUsers) < level)
                               return void(outdated_shard_name_ = name);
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
  if (!outdated_shard_name_.empty())
    return fmt::format(
        "users and revocations would have more than {} KB, which a server of shard '{}' or a proxy cannot "
        "read: upgrade it",
        limits::kUsersBytesMax / limits::kKiB, outdated_shard_name_);
  return (probes_.empty() ? authority_ : probes_.begin()->second)->why_unanswered();
}

}  // namespace ringhold
