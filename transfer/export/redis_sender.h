// RedisSender: writes commands to a RedisTarget in a series of MULTI/EXEC transactions. Its functions block,
// so they must be called from a single task (transfer/base/tasks.h).
//
// From begin() to end(), the server has the marker key kExportMarker, whose value is this sender's token.
// Every transaction watches that key, so a sender stops as soon as another export has taken over, or somebody
// has flushed the server. One transaction is in flight while the next is collected. After any error the
// sender cannot be used any more. The marker key then stays, and tells operators and later exports that the
// server is incomplete.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "transfer/export/redis_target.h"

namespace ringhold::transfer {

class RedisSender {
 public:
  // The target must outlive the sender. Precondition: the target has `marker_database`.
  RedisSender(RedisTarget& target, std::uint32_t marker_database, std::string token)
      : target_(target), marker_database_(marker_database), token_(std::move(token)) {}

  // Creates the marker key. It fails if the key exists already.
  Result<void> begin();
  // Queues the commands, which will all be in the same transaction. Precondition: the target has the
  // database.
  Result<void> send(std::uint32_t database, CommandList commands);
  // Waits until the server has executed all commands, and checks that the server still accepts writes.
  Result<void> drain();
  // Deletes the marker key. Precondition: drain() has succeeded, and nothing was sent since.
  Result<void> end();

 private:
  void select(std::uint32_t database);
  Result<void> send_transaction();
  Result<void> await_transaction();
  void send_watch();
  Result<void> await_watch();
  Error marker_changed_error() const;

  RedisTarget& target_;
  std::uint32_t marker_database_;
  std::string token_;
  CommandList next_transaction_;
  // The database that is selected after the commands in next_transaction_.
  std::uint32_t selected_database_ = marker_database_;
  // The labels of the commands in the transaction that is in flight, if there is one.
  std::optional<std::vector<std::string>> labels_in_flight_;
};

}  // namespace ringhold::transfer
