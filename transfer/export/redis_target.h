// RedisTarget: one connection to the Redis that an export writes to, and what that server can hold. For code
// in one task.
//
// The connection is never made again, because a server that has restarted may have lost what it was sent.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <vector>

#include "transfer/export/key_encoder.h"
#include "transfer/redis/redis_source.h"

namespace ringhold::transfer {

class RedisTarget {
 public:
  struct DatabaseState {
    std::uint64_t keys = 0;
    bool has_marker = false;  // see kExportMarker
  };

  // Connects, and changes nothing. It refuses every server that could lose or reject what it is sent: a
  // Ringhold, a Redis Cluster, a replica, a release before 7.0, and a server that evicts keys.
  static Result<RedisTarget> open(Tasks& tasks, const RedisSourceOptions& options);

  // The URL, without user and password.
  const std::string& name() const { return name_; }
  const RedisAbilities& abilities() const { return abilities_; }
  // As of open(). A server that has fewer than 16 databases has fewer entries.
  const std::vector<DatabaseState>& databases() const { return databases_; }
  // Its maxmemory, or 0 if it has no limit.
  std::uint64_t memory_bytes_max() const { return memory_bytes_max_; }

  // The code of its libraries of functions.
  Result<std::vector<std::string>> libraries();
  // Fails if the server has evicted a key since open().
  Result<void> check_nothing_evicted();

  void send(std::string_view commands);
  // An error reply is a result.
  Result<ReplyValue> receive();
  // An error reply is an error.
  Result<ReplyValue> call(std::initializer_list<std::string_view> words);
  Result<void> select(std::uint32_t database);
  // The error reply to a command, with advice.
  Error refusal(std::string_view command, const ReplyValue& reply) const;

 private:
  RedisTarget(std::string name, RedisNode node) : name_(std::move(name)), node_(std::move(node)) {}

  Result<void> check_server();
  Result<void> read_databases();
  Result<void> try_commands();
  void read_size_limits();

  std::string name_;
  RedisNode node_;
  RedisAbilities abilities_;
  std::vector<DatabaseState> databases_;
  std::uint64_t memory_bytes_max_ = 0;
  std::uint64_t evicted_keys_ = 0;
};

}  // namespace ringhold::transfer
