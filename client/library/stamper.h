// Stamper: numbers the writes of one client, so that a durable shard recognises a retry and repeats its first
// reply (CLIENT STAMP).
//
// A stamp stays the same however often its command is sent. It ends at a time by the server's clock, which is
// learned with each connection; after that the shard refuses the command, executed or not.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "client/connection/connection.h"

namespace ringhold::client {

class Stamper {
 public:
  struct Stamp {
    std::uint64_t sequence = 0;
    std::int64_t deadline_ms = 0;  // since 1970, by the server's clock
  };

  // `session`: random, not 0, no one else's.
  explicit Stamper(std::uint64_t session) : session_(session) {}

  // Asks a new connection what time it is, and whether it knows stamps: the error says that it does not.
  Result<void> introduce(Connection& connection);

  // For the next write. `left`: how long it may still be sent again; 0: for ever, which is a minute.
  Stamp next(std::chrono::milliseconds left);
  // What goes before the command. Nobody sends a command again whose stamp is below `finished_below`.
  std::vector<std::string> command(const Stamp& stamp, std::uint64_t finished_below) const;
  // The sequence number of the next write.
  std::uint64_t next_sequence() const { return next_; }

 private:
  std::uint64_t session_;
  std::uint64_t next_ = 1;
  std::chrono::milliseconds ahead_{0};  // the server's clock, of this process's steady one
};

}  // namespace ringhold::client
