// ThrottledSite: a Site with one filled shard of three replicas, throttled disks, and a client that keeps
// writing.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/transfer/site.h"

namespace ringhold::sim {

struct ThrottledOptions {
  std::size_t keys = 0;
  std::size_t value_bytes = 0;
  std::int64_t write_pause_us = 0;  // on average
  std::uint32_t shard_spares = 0;
  DiskSpeed disk;
};

class ThrottledSite : public Site {
 public:
  ThrottledSite(const RunOptions& run, const ThrottledOptions& options);

  // Of the first shard.
  SimServer& leader();
  SimServer& follower();
  SimServer& spare() { return cluster().servers()[plan().replicas]; }

  // Lets time pass until `done`, for at most ten times as long as the disk needs for the shard, and some
  // seconds. Returns the seconds that it took, which also go into the result's table.
  double await(const std::string& what, const std::function<bool()>& done);
  // Until the cluster is as servers.json says, and all replicas have caught up.
  void await_whole(const std::string& what);
  void edit(const std::function<void(std::vector<ShardSpec>&)>& change);
  // BGSAVE.
  void begin_snapshot(const SimServer& server);
  void take_snapshots();

  // Of the writes since the last call.
  std::chrono::microseconds take_p99();
  void stop_writes() { writer_.reset(); }
  void record(const std::string& line) { table_ += line + "\n"; }
  RunResult result_with_table();

 private:
  void fill();
  void write(Visitors::Visitor& client);
  SimServer& find_replica(bool leads);

  ThrottledOptions options_;
  std::int64_t writes_ = 0;
  std::vector<std::chrono::microseconds> latencies_;
  std::string table_;
  std::optional<Visitors> writer_;
};

}  // namespace ringhold::sim
