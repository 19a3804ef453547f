// Cluster: the Ringhold cluster that a command works on, reached through a proxy or a data server. It may be
// used only from tasks.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/topology/topology.h"
#include "common/tenants/tenants.h"
#include "dataserver/archive/archive_replies.h"
#include "transfer/base/limits.h"
#include "transfer/cluster/resp_connection.h"

namespace ringhold::transfer {

struct ShardName {
  std::string name;  // The name that messages show.
  std::string id;    // The id that the LOAD and ARCHIVE commands take.
};

// The shards of a cluster, in the order of its topology. A server without a topology counts as a single
// shard.
struct Layout {
  bool has_owner(Database database) const;
  // Returns the index in `shards` of the shard that owns `key`. Precondition: has_owner(database).
  std::size_t owner(std::string_view key, Database database) const {
    return topology == nullptr ? 0 : topology->owner_index(slot_of(key, database));
  }
  // Returns the slots and unsharded databases that the shard with this index owns.
  SlotSet units_of(std::size_t shard) const;
  TenantTable tenants() const {
    return topology == nullptr ? TenantTable() : TenantTable::of_users(topology->users);
  }
  TopologyVersion version() const { return topology == nullptr ? TopologyVersion() : topology->version; }

  TopologyPtr topology;  // Null if the server has no topology.
  std::vector<ShardName> shards;
};

class Cluster {
 public:
  Cluster(Tasks& tasks, Endpoint endpoint) : tasks_(tasks), endpoint_(std::move(endpoint)) {}

  Tasks& tasks() const { return tasks_; }
  const Address& address() const { return endpoint_.address; }
  // Returns an endpoint for one of the cluster's servers, with this cluster's credentials.
  Endpoint endpoint_at(const Address& server) const { return {server, endpoint_.user, endpoint_.password}; }
  Result<std::unique_ptr<RespConnection>> connect();
  // True if the cluster has answered at least once. Until then, a connection failure is treated as a wrong
  // address and is not retried.
  bool has_answered() const { return has_answered_; }
  Result<Layout> layout();
  // Returns true if the address is the --one-redis address of a proxy.
  Result<bool> is_one_redis();
  // Makes layout() return `layout` from now on. A dry run uses this to simulate changes to the topology.
  void simulate_layout(Layout layout) { simulated_layout_ = std::move(layout); }

 private:
  Tasks& tasks_;
  Endpoint endpoint_;
  bool has_answered_ = false;
  std::optional<Layout> simulated_layout_;
};

// True if `reply` is an error after which a retry of the command may succeed.
bool is_temporary(const ReplyValue& reply);
// Converts an error reply into a message for the user, with advice where possible.
Error explain(const ReplyValue& reply, const ShardName& shard);

// A dedicated connection from one task to one shard, which reconnects when it breaks. Connections are not
// shared, because a proxy answers a connection's commands in order. An unavailable shard would then delay the
// commands for other shards.
class ShardLink {
 public:
  ShardLink(Cluster& cluster, ShardName shard) : cluster_(cluster), shard_(std::move(shard)) {}

  const ShardName& shard() const { return shard_; }
  // Sends a command and returns its reply. After a temporary failure, the command is retried for up to
  // `timeout`, so it must be safe to repeat. Other error replies are returned as replies.
  Result<ReplyValue> call(Words words, std::chrono::microseconds timeout = limits::kShardTimeout);
  Result<ReplyValue> call(std::initializer_list<std::string_view> words) {
    return call(Words(words.begin(), words.size()));
  }
  // Like call(), for a command that answers with a string. Every error reply is returned as an Error.
  Result<std::string> call_for_text(std::initializer_list<std::string_view> words);
  // Returns the reply to ARCHIVE INFO. Fails if the shard's level stays below kOldestPeerLevel.
  Result<ShardInfo> info();

 private:
  Result<ReplyValue> call_once(Words words);

  Cluster& cluster_;
  ShardName shard_;
  std::unique_ptr<RespConnection> connection_;
};

}  // namespace ringhold::transfer
