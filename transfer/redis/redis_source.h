// RedisSource: the masters of a Redis, a Sentinel set or a Redis Cluster, and where they are now. Several
// tasks may use it at once: each question has a connection of its own.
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

// What stays the same while an import follows.
struct SourceShape {
  bool is_cluster = false;
  std::vector<RedisMaster> masters;
  std::vector<Address> nodes;  // of a Redis Cluster: any of them tells where the masters are

  // Whether each master has the same slots in both.
  bool has_slots_of(const std::vector<RedisMaster>& others) const;
};

// A place in a master's replication stream.
struct StreamMark {
  std::string id;
  std::uint64_t offset = 0;
};

// A connection to one node, which has answered PING.
class RedisNode {
 public:
  RedisNode(Address address, std::unique_ptr<RespConnection> connection)
      : address_(std::move(address)), connection_(std::move(connection)) {}

  const Address& address() const { return address_; }
  RespConnection& connection() { return *connection_; }
  // An error reply is a result of these two,
  Result<ReplyValue> receive();
  Result<ReplyValue> try_call(std::initializer_list<std::string_view> words);
  // and an error of these.
  Result<ReplyValue> call(std::initializer_list<std::string_view> words);
  Result<RedisInfo> info();
  Error refusal(std::string_view command, const ReplyValue& reply) const;

 private:
  Address address_;
  std::unique_ptr<RespConnection> connection_;
};

class RedisSource {
 public:
  // The references must outlive it.
  RedisSource(Tasks& tasks, const RedisSourceOptions& options) : tasks_(tasks), options_(options) {}

  // Finds the masters by the URL, or else by one of the `remembered` nodes.
  Result<void> discover(const std::vector<Address>& remembered = {});
  // In place of discover(), while the source is away.
  void assume(SourceShape shape) { shape_ = std::move(shape); }
  // Whether a node has rejected the password, or the lack of one.
  bool is_locked_out() const { return is_locked_out_; }

  const std::string& name() const { return options_.url.text; }
  const SourceShape& shape() const { return shape_; }
  std::size_t masters() const { return shape_.masters.size(); }
  const Address& address(std::size_t master) const { return shape_.masters[master].address; }
  // Null: it has all keys.
  const SlotSet* slots(std::size_t master) const {
    return shape_.is_cluster ? &shape_.masters[master].slots : nullptr;
  }
  // Whether it has others than database 0. Of clusters, only those of Valkey 9 can.
  bool has_databases() const { return !shape_.is_cluster || cluster_has_databases_; }
  // Known before the first write of a stream arrives.
  const JsonFlavour& flavour() const { return flavour_; }
  void set_flavour(JsonFlavour flavour) { flavour_ = flavour; }
  // The databases of the target that this source fills.
  DatabaseSet targets(const Selection& selection) const;

  Result<RedisNode> connect(const Address& address) { return connect(address, /*is_sentinel=*/false); }
  // Asks one sentinel or node whether a master has been replaced. One that does not answer is passed over
  // next time.
  void look_for_failover();
  // Asks all sentinels or masters. An error unless they agree, and no slot is moving.
  Result<void> confirm_masters();
  // Set for good once a node has shown that slots move.
  const std::optional<Error>& resharding() const { return resharding_; }
  // Behind all writes that each master has acknowledged. Of a replica, its master is asked.
  Result<std::vector<StreamMark>> ends_of_streams();
  // The masters' statistics of the commands that delete keys or fields, as ends_of_streams() has last read
  // them. In the stream, these commands look like an expiry or an eviction.
  const std::map<std::size_t, std::string>& delete_statistics() const { return delete_statistics_; }

 private:
  Result<RedisNode> connect(const Address& address, bool is_sentinel);
  Result<void> log_in(RedisNode& node, bool is_sentinel);
  Result<void> discover_at(const Address& address);
  Result<Address> ask_sentinel(const Address& address);
  Result<ClusterView> view_of(RedisNode& node) const;
  Result<void> learn_from(const Address& address);
  Result<void> confirm_by_sentinels();
  Result<StreamMark> end_of_stream(std::size_t index);

  Tasks& tasks_;
  const RedisSourceOptions& options_;
  SourceShape shape_;
  std::size_t next_guide_ = 0;
  bool is_locked_out_ = false;
  bool cluster_has_databases_ = false;
  JsonFlavour flavour_ = JsonFlavour::kRedisStack;
  std::optional<Error> resharding_;
  std::map<std::size_t, std::string> delete_statistics_;  // by master
};

Error resharding_error();
// redis://HOST/3 means --database 3.
Selection with_database_of(const RedisUrl& url, Selection selection);

}  // namespace ringhold::transfer
