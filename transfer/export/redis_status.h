// RedisStatus: what the Redis of an export has said about itself at one moment. This code does no I/O.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "transfer/redis/node_replies.h"

namespace ringhold::transfer {

struct RedisStatus {
  struct Replica {
    std::string address;
    bool is_online = false;          // False while it is loading a full copy.
    std::uint64_t offset = 0;        // How much of the replication stream it has acknowledged.
    std::chrono::seconds silence{};  // The time since it last answered its master.
  };

  // Returns by how much the server's clock is at least ahead of a clock that is `lead` ahead of this machine's.
  // The result is negative if the server's clock is behind.
  UnixMs clock_difference(UnixMs lead) const;
  std::vector<Replica> replicas() const;
  // Returns a number from a line of INFO such as "db0:keys=3,expires=0", or 0 if it is missing.
  std::uint64_t statistic(std::string_view line, std::string_view name) const;
  bool is_replica() const { return info.text("role") == "slave" || info.text("role") == "replica"; }
  bool evicts() const {
    return info.number("maxmemory") != 0 && info.text("maxmemory_policy") != "noeviction";
  }
  // Returns the memory that is left below maxmemory, which may be negative, or nullopt if there is no limit.
  std::optional<std::int64_t> free_bytes() const;

  RedisInfo info{""};
  UnixMs time =
      0;  // The server's clock, which it has read between the next two times of this machine's clock.
  UnixMs asked_at = 0;
  UnixMs answered_at = 0;
};

}  // namespace ringhold::transfer
