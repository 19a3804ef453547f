// RedisTarget: the connection to the Redis that an export writes to, together with that server's features and
// state. Its functions block, so they must be called from a single task (transfer/base/tasks.h).
//
// A new connection may lead to a server that has restarted, so it proves nothing about the keys that were sent
// before. Only the marker key does (redis_sender.h).
#pragma once

#include <array>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <vector>

#include "transfer/export/key_encoder.h"
#include "transfer/export/redis_status.h"
#include "transfer/redis/redis_source.h"

namespace ringhold::transfer {

class RedisTarget {
 public:
  struct DatabaseState {
    bool is_usable = false;
    bool is_forbidden = false;  // True if the user may not select the database.
    std::uint64_t keys = 0;
    std::string marker;  // The value of the key kExportMarker, which an unfinished export has left.
  };

  // The arguments must outlive the target.
  RedisTarget(Tasks& tasks, const RedisSourceOptions& options)
      : tasks_(tasks), options_(options), servers_(tasks, options) {}

  // Connects to the server, and reads its features and state without changing it. It refuses a Ringhold, a Redis
  // Cluster, a replica and a release before 7.0. All other functions require that it has succeeded.
  Result<void> open();

  // Returns the server's URL, without user and password.
  const std::string& name() const { return options_.url.text; }
  Tasks& tasks() const { return tasks_; }
  const RedisAbilities& abilities() const { return abilities_; }
  const RedisStatus& status_at_open() const { return status_at_open_; }
  // Returns the state of a database at the time of open(), or of the last watch_markers().
  const DatabaseState& database(Database database) const { return databases_.at(database.number); }
  // Returns the usable databases that had keys at that time.
  DatabaseSet nonempty_databases() const;

  // Reads the state of these databases again. The next transaction on this connection is executed only if no
  // other client has touched their marker keys since.
  Result<void> watch_markers(DatabaseSet databases);
  Result<RedisStatus> status();
  // Returns the code of the server's function libraries.
  Result<std::vector<std::string>> libraries();
  // Fails if the server does not know the command, or the user may not run it. The command is not executed.
  // It ends watch_markers().
  Result<void> check_permitted(std::initializer_list<std::string_view> words);
  // Fails if the URL names sentinels, and they do not vouch for this server as their master.
  Result<void> check_no_failover();

  // Adds a SELECT, unless the server has no such command for this user, who then has only database 0.
  void add_select(Database database, CommandList& commands) const;
  void send(std::string_view commands);
  // Waits for the next reply. An error reply from the server is returned as a value.
  Result<ReplyValue> receive();
  // Sends a command and waits for its reply. An error reply from the server is returned as an Error.
  Result<ReplyValue> call(std::initializer_list<std::string_view> words);
  // Like call(), for several commands.
  Result<std::vector<ReplyValue>> exchange(const CommandList& commands);
  // Like exchange() and call(), for commands that change nothing. If the connection has been closed, they are repeated on a new one.
  Result<std::vector<ReplyValue>> query(const CommandList& commands);
  Result<ReplyValue> query(std::initializer_list<std::string_view> words);
  bool is_disconnected() { return node_->connection().is_closed(); }
  Result<void> reconnect();
  // Returns the number of connections so far. A WATCH ends with its connection.
  std::uint64_t connections() const { return connections_; }
  // Turns the server's error reply to a command into an Error that includes advice for the user.
  Error refusal(std::string_view command, const ReplyValue& reply) const;

 private:
  Result<void> connect(const Address& address);
  Result<void> check_server();
  Result<void> read_databases();
  Result<void> read_selected_database(Database database, CommandList commands);
  Result<std::optional<ReplyValue>> probe(std::initializer_list<std::string_view> words);
  Result<void> probe_commands();
  void read_release();
  void read_settings();

  Tasks& tasks_;
  const RedisSourceOptions& options_;
  RedisSource servers_;
  std::optional<RedisNode> node_;
  std::uint64_t connections_ = 0;
  bool can_select_ = false;
  RedisAbilities abilities_;
  RedisStatus status_at_open_;
  std::array<DatabaseState, kSelectableDatabases> databases_;
};

}  // namespace ringhold::transfer
