// Reads what a Redis says of itself and of its cluster. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/topology/slot_set.h"
#include "common/reactor/address.h"
#include "transfer/base/records.h"

namespace ringhold::transfer {

// The reply to INFO.
class RedisInfo {
 public:
  explicit RedisInfo(std::string_view text);

  // Empty, or 0, if there is no such field.
  std::string text(std::string_view name) const;
  std::uint64_t number(std::string_view name) const;
  // Those whose names begin with `prefix`, without it.
  std::map<std::string, std::string> fields_with(std::string_view prefix) const;

  // False behind a proxy that leaves that section out.
  bool has_keyspace() const { return has_keyspace_; }
  // The databases that have keys, with their number.
  std::map<SourceDatabase, std::uint64_t> databases() const;
  // True, too, if it does not tell.
  bool has_field_deadlines() const;
  std::string replication_id() const;
  // Whether its history has the first `offset` bytes of the replication stream `id`.
  bool has_history(std::string_view id, std::uint64_t offset) const;

 private:
  std::map<std::string, std::string, std::less<>> fields_;
  bool has_keyspace_ = false;
};

struct RedisMaster {
  Address address;
  SlotSet slots;            // of a Redis Cluster
  std::uint64_t epoch = 0;  // likewise: the higher one has taken the slots over
};

// The reply to CLUSTER NODES.
struct ClusterView {
  std::vector<RedisMaster> masters;  // those that have slots, by their lowest
  std::vector<Address> nodes;
  bool is_migrating = false;  // the node that was asked gives or takes a slot
};
// `asked`: for a node that does not know its own address. `prefers_names`: as certificates have them.
Result<ClusterView> parse_cluster_nodes(std::string_view text, const Address& asked, bool prefers_names);

// Redis writes IPv6 addresses without brackets.
Result<Address> redis_address(std::string_view host, std::string_view port);

}  // namespace ringhold::transfer
