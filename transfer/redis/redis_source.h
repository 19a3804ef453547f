// RedisSource: tracks the current masters of a Redis, a Sentinel set or a Redis Cluster. Several tasks may
// use it concurrently, because each query opens its own connection.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "transfer/base/json_flavour.h"
#include "transfer/redis/node_replies.h"
#include "transfer/redis/redis_commands.h"

namespace ringhold::transfer {

// The masters of a source and their slots. The slots must stay the same while an import follows the source.
struct SourceShape {
  bool is_cluster = false;
  std::vector<RedisMaster> masters;
  std::vector<Address> nodes;  // The nodes of a Redis Cluster. Any of them can report the current masters.

  // True if `others` assigns the same slots to each master.
  bool has_slots_of(const std::vector<RedisMaster>& others) const;
};

// A position in a master's replication stream.
struct StreamMark {
  std::string id;
  std::uint64_t offset = 0;
};

// An established and authenticated connection to one node.
class RedisNode {
 public:
  RedisNode(Address address, std::unique_ptr<RespConnection> connection)
      : address_(std::move(address)), connection_(std::move(connection)) {}

  const Address& address() const { return address_; }
  RespConnection& connection() { return *connection_; }
  // receive() and try_call() return an error reply as a normal reply.
  Result<ReplyValue> receive();
  Result<ReplyValue> try_call(std::initializer_list<std::string_view> words);
  // call() and info() return an error reply as an Error.
  Result<ReplyValue> call(std::initializer_list<std::string_view> words);
  Result<RedisInfo> info();
  Error refusal(std::string_view command, const ReplyValue& reply) const;

 private:
  Address address_;
  std::unique_ptr<RespConnection> connection_;
};

class RedisSource {
 public:
  // The referenced objects must outlive the RedisSource.
  RedisSource(Tasks& tasks, const RedisSourceOptions& options) : tasks_(tasks), options_(options) {}

  // Finds the masters through the URL, or else through one of the `remembered` nodes.
  Result<void> discover(const std::vector<Address>& remembered = {});
  // Uses the masters that an earlier process has stored, instead of discover(), while the source is
  // unreachable.
  void assume(SourceShape shape) { shape_ = std::move(shape); }
  // True if a node has rejected the password, or requires a password that was not given.
  bool is_locked_out() const { return is_locked_out_; }

  const std::string& name() const { return options_.url.text; }
  const SourceShape& shape() const { return shape_; }
  std::size_t masters() const { return shape_.masters.size(); }
  const Address& address(std::size_t master) const { return shape_.masters[master].address; }
  // Returns the master's slots, or null if the master has all keys.
  const SlotSet* slots(std::size_t master) const {
    return shape_.is_cluster ? &shape_.masters[master].slots : nullptr;
  }
  // True if the source can have databases other than 0. A cluster can have them only with Valkey 9.
  bool has_databases() const { return !shape_.is_cluster || cluster_has_databases_; }
  // Returns which JSON module the source runs. This is known before the first write of a stream arrives.
  const JsonFlavour& flavour() const { return flavour_; }
  void set_flavour(JsonFlavour flavour) { flavour_ = flavour; }
  // Returns the target databases that this source can fill.
  DatabaseSet targets(const Selection& selection) const;

  Result<RedisNode> connect(const Address& address) { return connect(address, /*is_sentinel=*/false); }
  // Asks one sentinel or node whether a master has been replaced. If that node does not answer, the next call
  // asks another.
  void look_for_failover();
  // Asks all sentinels or masters. Returns an error if they disagree, or if a slot is migrating.
  Result<void> confirm_masters();
  // Fails if a sentinel names another master than discover() has found, or is about to replace that master.
  Result<void> check_no_failover();
  // Returns an error once any node has shown that slots are migrating. The error is never cleared.
  const std::optional<Error>& resharding() const { return resharding_error_; }
  // Returns each master's stream position after all writes that it has acknowledged. If a node is a replica,
  // its master is asked.
  Result<std::vector<StreamMark>> ends_of_streams();
  // Returns each master's statistics of the commands that delete keys or fields, as of the last
  // ends_of_streams(). They reveal deletions by clients, which look like expiry or eviction in the stream.
  const std::map<std::size_t, std::string>& delete_statistics() const { return delete_statistics_; }

 private:
  Result<RedisNode> connect(const Address& address, bool is_sentinel);
  Result<void> log_in(RedisNode& node, bool is_sentinel);
  Result<void> discover_at(const Address& address);
  Result<Address> ask_sentinel(const Address& address);
  Result<ClusterView> view_of(RedisNode& node) const;
  Result<void> update_masters_from(const Address& address);
  Result<void> confirm_by_sentinels();
  Result<StreamMark> end_of_stream(std::size_t index);

  Tasks& tasks_;
  const RedisSourceOptions& options_;
  SourceShape shape_;
  std::size_t next_node_to_ask_ = 0;
  bool is_locked_out_ = false;
  bool cluster_has_databases_ = false;
  JsonFlavour flavour_ = JsonFlavour::kRedisStack;
  std::optional<Error> resharding_error_;
  std::map<std::size_t, std::string> delete_statistics_;  // By master.
};

Error resharding_error();
// Adds the URL's database to `selection`, so that redis://HOST/3 means --database 3.
Selection with_database_of(const RedisUrl& url, Selection selection);

}  // namespace ringhold::transfer
