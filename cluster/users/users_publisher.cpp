#include "cluster/users/users_publisher.h"

#include <utility>

namespace ringhold {

void UsersPublisher::publish(const std::string& expected, const std::string& users,
                             std::function<void(bool is_made)> done) {
  payload_ = encode_users_change(expected, users);
  const Topology& topology = *topology_.current();
  if (authority_ == nullptr) {
    authority_ = std::make_unique<LeaderClient>(world_, topology_, *topology.find_shard(topology.authority),
                                                std::chrono::milliseconds(0));
  }
  authority_->ask({EditAsk::kUsers, topology.version, [this] { return payload_; }},
                  [done = std::move(done)](const EditResultMessage& result) {
                    done(result.status == EditStatus::kApplied);
                  });
}

bool UsersPublisher::is_outdated() const {
  const Topology& topology = *topology_.current();
  return authority_ != nullptr && !authority_->matches(*topology.find_shard(topology.authority));
}

}  // namespace ringhold
