// RedisSender: writes commands to a RedisTarget in a series of MULTI/EXEC transactions. Its functions block,
// so they must be called from a single task (transfer/base/tasks.h).
//
// From begin() to end(), each exported database has the marker key kExportMarker. Every transaction watches the
// markers, and sets them to this sender's token and its own number. A server whose markers have the latest value
// has therefore executed all transactions, whatever has happened to it or to the connection in between. A sender
// stops as soon as they have any other value: another export has taken over, or the server has lost writes.
//
// One transaction is in flight while the next is collected. After any error the sender cannot be used any more.
// The markers then stay, and tell operators and later exports that these databases are incomplete.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "transfer/export/redis_target.h"

namespace ringhold::transfer {

class RedisSender {
 public:
  struct Options {
    DatabaseSet databases;  // Precondition: the target can use them.
    std::string token;
    std::uint64_t spare_bytes = 0;  // The memory that the server is expected to have left at the end.
    // True if the server must not get full, because it would evict keys that are not the export's.
    bool prevents_eviction = false;
  };

  // The target must outlive the sender. Precondition: it watches the markers of these databases.
  RedisSender(RedisTarget& target, Options options);

  // Loads the libraries, empties the databases `emptied`, and creates the markers. It changes no key if another
  // export has touched the markers since they were watched.
  Result<void> begin(DatabaseSet emptied, const std::vector<std::string>& libraries);
  // Queues the commands of a key, which will all be in the same transaction.
  Result<void> send(Database database, EncodedKey key);
  // Waits until the server has executed all commands, and checks that the server still accepts writes.
  Result<void> drain();
  // Deletes the markers. Precondition: drain() has succeeded, and nothing was sent since.
  Result<void> end();
  // Returns true if the server has executed a transaction, or may have.
  bool has_written() const { return has_written_; }

 private:
  // The markers' value after this number of transactions.
  std::string marker_after(std::uint64_t transactions) const;
  void select(Database database);
  Result<void> empty_full_server(DatabaseSet emptied);
  Result<void> check_not_nearly_full();
  Result<void> send_transaction();
  void transmit();
  Result<void> await_transaction();
  Result<void> await_execution();
  Result<void> await_markers();
  Result<void> resume(const Error& loss, bool is_executed);
  Error marker_changed_error() const;

  RedisTarget& target_;
  Options options_;
  std::size_t transaction_bytes_max_;
  std::uint64_t watching_connection_;  // The connection on which the markers are watched.
  CommandList watch_commands_;
  CommandList next_transaction_;
  std::uint64_t next_memory_bytes_ = 0;  // An estimate of the memory that its keys will take.
  std::optional<Database> selected_;     // The database that next_transaction_ has selected last.
  std::optional<CommandList> in_flight_;
  std::uint64_t transactions_ = 0;  // The number of transactions so far, with the one in flight.
  bool is_ending_ = false;
  bool has_written_ = false;
};

}  // namespace ringhold::transfer
