// RedisTarget: one connection to the Redis that an export writes to, together with that server's features and
// limits. Its functions block, so they must be called from a single task (transfer/base/tasks.h).
//
// The object never reconnects, because a server that has restarted may have lost the keys that it was sent.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <vector>

#include "transfer/export/key_encoder.h"
#include "transfer/redis/redis_source.h"

namespace ringhold::transfer {

class RedisTarget {
 public:
  struct DatabaseState {
    std::uint64_t keys = 0;
    bool has_marker = false;  // True if the database has the key kExportMarker of an unfinished export.
  };

  // Connects to the server without changing it. It refuses every server that could lose or reject the
  // exported keys: a Ringhold, a Redis Cluster, a replica, a release before 7.0, and a server that evicts
  // keys.
  static Result<RedisTarget> open(Tasks& tasks, const RedisSourceOptions& options);

  // Returns the server's URL, without user and password.
  const std::string& name() const { return name_; }
  const RedisAbilities& abilities() const { return abilities_; }
  // Returns the state of each database at the time of open(). A server that has fewer than 16 databases has
  // fewer entries.
  const std::vector<DatabaseState>& databases() const { return databases_; }
  // Returns the server's maxmemory, or 0 if it has no limit.
  std::uint64_t memory_bytes_max() const { return memory_bytes_max_; }

  // Returns the code of the server's function libraries.
  Result<std::vector<std::string>> libraries();
  // Fails if the server does not know the command, or the user may not run it. The command is not executed.
  Result<void> check_permitted(std::initializer_list<std::string_view> words);
  // Fails if the server has evicted a key since open().
  Result<void> check_nothing_evicted();

  void send(std::string_view commands);
  // Waits for the next reply. An error reply from the server is returned as a value.
  Result<ReplyValue> receive();
  // Sends a command and waits for its reply. An error reply from the server is returned as an Error.
  Result<ReplyValue> call(std::initializer_list<std::string_view> words);
  Result<void> select(std::uint32_t database);
  // Turns the server's error reply to a command into an Error that includes advice for the user.
  Error refusal(std::string_view command, const ReplyValue& reply) const;

 private:
  RedisTarget(std::string name, RedisNode node) : name_(std::move(name)), node_(std::move(node)) {}

  Result<void> check_server();
  Result<void> read_databases();
  Result<std::optional<ReplyValue>> probe(std::initializer_list<std::string_view> words);
  Result<void> probe_commands();
  void read_size_limits();

  std::string name_;
  RedisNode node_;
  RedisAbilities abilities_;
  std::vector<DatabaseState> databases_;
  std::uint64_t memory_bytes_max_ = 0;
  std::uint64_t evicted_keys_at_open_ = 0;
};

}  // namespace ringhold::transfer
