// The Ringhold that a command works on, by one of its addresses: a proxy or a data server. For code in tasks.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/topology/topology.h"
#include "common/base/tenants.h"
#include "dataserver/archive/archive_replies.h"
#include "transfer/base/limits.h"
#include "transfer/cluster/resp_connection.h"

namespace ringhold::transfer {

struct ShardName {
  std::string name;  // for people
  std::string id;    // for LOAD and ARCHIVE
};

// The shards of a topology, in its order; or the only one of a server that has no topology.
struct Layout {
  bool has_owner(Database database) const;
  // As an index into `shards`. Precondition: has_owner(database).
  std::size_t owner(std::string_view key, Database database) const {
    return topology == nullptr ? 0 : topology->owner_index(slot_of(key, database));
  }
  SlotSet units_of(std::size_t shard) const;
  TenantTable tenants() const {
    return topology == nullptr ? TenantTable() : TenantTable::of_users(topology->users);
  }
  TopologyVersion version() const { return topology == nullptr ? TopologyVersion() : topology->version; }

  TopologyPtr topology;  // null: there is none
  std::vector<ShardName> shards;
};

class Cluster {
 public:
  Cluster(Tasks& tasks, Endpoint endpoint) : tasks_(tasks), endpoint_(std::move(endpoint)) {}

  Tasks& tasks() const { return tasks_; }
  const Address& address() const { return endpoint_.address; }
  // The same credentials, for one of its servers.
  Endpoint endpoint_at(const Address& server) const { return {server, endpoint_.user, endpoint_.password}; }
  Result<std::unique_ptr<RespConnection>> connect();
  // Whether it has answered once. Until then an address that does not is a mistake, not an outage.
  bool is_known() const { return is_known_; }
  Result<Layout> layout();
  // Whether the address is a proxy's --one-redis.
  Result<bool> is_one_redis();
  // For a dry run: from now on layout() shows this topology, which has the changes that were not made.
  void pretend(Layout layout) { pretended_ = std::move(layout); }

 private:
  Tasks& tasks_;
  Endpoint endpoint_;
  bool is_known_ = false;
  std::optional<Layout> pretended_;
};

// Whether the same command may succeed in a moment.
bool is_temporary(const ReplyValue& reply);
// An error reply as a sentence, with advice where there is some.
Error explain(const ReplyValue& reply, const ShardName& shard);

// A connection of its own for one task, which is made again when it breaks. A proxy answers a connection's
// commands in order, so a shard that is down would hold up the others on a shared one.
class ShardLink {
 public:
  ShardLink(Cluster& cluster, ShardName shard) : cluster_(cluster), shard_(std::move(shard)) {}

  const ShardName& shard() const { return shard_; }
  // Sends the command again while the outcome is temporary, for up to `patience`; so it must be harmless to
  // repeat. Other error replies are results.
  Result<ReplyValue> call(Words words, std::chrono::microseconds patience = limits::kShardPatience);
  Result<ReplyValue> call(std::initializer_list<std::string_view> words) {
    return call(Words(words.begin(), words.size()));
  }
  // The same for a command that answers with a string. Every error reply is an error.
  Result<std::string> call_for_text(std::initializer_list<std::string_view> words);
  // ARCHIVE INFO, once the shard supports LOAD and ARCHIVE.
  Result<ShardInfo> info();

 private:
  Result<ReplyValue> call_once(Words words);

  Cluster& cluster_;
  ShardName shard_;
  std::unique_ptr<RespConnection> connection_;
};

}  // namespace ringhold::transfer
