// Pure functions that parse a Redis's replies about itself and its cluster.
#pragma once

#include <cstdint>
#include <functional>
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

  // text() returns an empty string, and number() returns 0, if there is no such field.
  std::string text(std::string_view name) const;
  std::uint64_t number(std::string_view name) const;
  // Returns the fields whose names begin with `prefix`, with the prefix removed.
  std::map<std::string, std::string> fields_with(std::string_view prefix) const;

  // False if the reply has no keyspace section, which some proxies omit.
  bool has_keyspace() const { return has_keyspace_; }
  // Returns the number of keys in each database that has keys.
  std::map<SourceDatabase, std::uint64_t> databases() const;
  // True if some hash has expiring fields, or if the reply has no keyspace section.
  bool has_field_deadlines() const;
  // True if a key or field expires in a database that `is_wanted` accepts, or if the reply has no keyspace
  // section.
  bool has_deadlines(const std::function<bool(SourceDatabase)>& is_wanted) const;
  std::string replication_id() const;
  // True if the node's history contains the first `offset` bytes of the replication stream `id`.
  bool has_history(std::string_view id, std::uint64_t offset) const;

 private:
  std::map<std::string, std::string, std::less<>> fields_;
  bool has_keyspace_ = false;
};

struct RedisMaster {
  Address address;
  SlotSet slots;  // Set only in a Redis Cluster.
  // The configuration epoch in a Redis Cluster. The master with the higher epoch has taken over the slots.
  std::uint64_t epoch = 0;
};

// The reply to CLUSTER NODES.
struct ClusterView {
  std::vector<RedisMaster> masters;  // The masters that own slots, sorted by their lowest slot.
  std::vector<Address> nodes;
  bool is_migrating = false;  // True if the queried node is importing or migrating a slot.
};
// Parses the reply to CLUSTER NODES. `asked` is the queried node's address, which is used if that node does
// not know its own address. If `prefers_names` is true, host names are used instead of IP addresses, because
// certificates list names.
Result<ClusterView> parse_cluster_nodes(std::string_view text, const Address& asked, bool prefers_names);

// Builds an address from a host and a port as Redis reports them. Redis writes IPv6 addresses without
// brackets.
Result<Address> redis_address(std::string_view host, std::string_view port);

}  // namespace ringhold::transfer
