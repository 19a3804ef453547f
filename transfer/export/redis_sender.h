// RedisSender: writes commands to a RedisTarget in rounds, each of which is one transaction. For code in one
// task.
//
// From begin() to end(), the server has the key kExportMarker with this sender's token. Every round watches
// that key, so a sender stops as soon as another export has taken over, or somebody has flushed the server.
// One round is under way while the next is collected. After any error the sender is of no more use, and the
// marker stays, which tells people and later exports that the server is incomplete.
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

  // Sets the marker. It fails if there is one.
  Result<void> begin();
  // The commands of one call are in the same round. Precondition: the target has the database.
  Result<void> send(std::uint32_t database, CommandList commands);
  // Waits until the server has executed all commands, and checks that it still takes writes.
  Result<void> drain();
  // Deletes the marker. Precondition: drain() has succeeded, and nothing was sent since.
  Result<void> end();

 private:
  void select(std::uint32_t database);
  Result<void> send_round();
  Result<void> await_round();
  void send_watch();
  Result<void> await_watch();
  Error displaced() const;

  RedisTarget& target_;
  std::uint32_t marker_database_;
  std::string token_;
  CommandList round_;
  std::uint32_t selected_ = marker_database_;     // at the end of round_
  std::optional<std::vector<std::string>> sent_;  // the labels of the round that is under way
};

}  // namespace ringhold::transfer
