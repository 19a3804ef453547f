// ClusterHosts holds the hosts from which a client has asked for the nodes of the cluster. A client that knows Redis
// Cluster asks on one connection only, so nothing else shows that its other connections expect the scope of one node.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "common/base/ids.h"

namespace ringhold {

class ClusterHosts {
 public:
  // The time of each host's last question.
  using Times = std::map<std::string, UnixMs, std::less<>>;

  // Beyond the limit, the host that has not asked for the longest time is forgotten.
  void add(std::string_view host, UnixMs asked_at) {
    UnixMs& time = hosts_[std::string(host.substr(0, kHostBytesMax))];
    time = std::max(time, asked_at);
    if (hosts_.size() > kHostsMax)
      hosts_.erase(std::ranges::min_element(hosts_, {}, &Times::value_type::second));
  }
  bool has(std::string_view host) const { return hosts_.contains(host); }
  const Times& all() const { return hosts_; }

 private:
  static constexpr std::size_t kHostsMax = 4096;
  static constexpr std::size_t kHostBytesMax = 64;

  Times hosts_;
};

}  // namespace ringhold
