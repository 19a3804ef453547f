// CacheSite: caches with backup files behind one proxy, and the single client whose keys are accounted for.
// Its methods let time pass, and keep the ledger.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/check/key_ledger.h"
#include "tests/sim/load/talker.h"
#include "tests/sim/scenario/cluster.h"
#include "tests/sim/scenario/run.h"

namespace ringhold::sim {

class CacheSite {
 public:
  // The databases that have keys. The first is sharded.
  static constexpr std::uint8_t kDatabases = 3;

  explicit CacheSite(const RunOptions& options);

  SimWorld& world() { return world_; }
  SimRng& rng() { return rng_; }
  SimCluster& cluster() { return cluster_; }
  SimProxy& proxy() { return cluster_.proxies().front(); }
  // The proxy's; null if it has none.
  TopologyPtr topology();
  bool going() const { return world_.violations().empty(); }
  void fail(const std::string& why);
  void note(const std::string& what);
  void run_for_ms(std::int64_t low, std::int64_t high);

  // --- processes: each of these does nothing if the process is in that state already ---
  void start(SimServer& server);
  void start_proxy();
  void crash(SimServer& server);
  void crash_proxy();
  // As at SIGTERM, with a last backup.
  void stop(SimServer& server);

  // --- the client ---
  // A reply that has not come is an error.
  Talker::Replies ask(const Address& front, const std::vector<Talker::Command>& commands);
  // Sets and deletes some keys, or sets all.
  void write(const Address& front, bool sets_all);
  // Flushes in one of the ways that a client has. `on_reply` is called at the moment of the reply.
  void flush(const std::function<void()>& on_reply);
  void save(SimServer& server);
  // Reads every key, and returns whether all were answered.
  bool audit(const Address& front);
  // The keys of that shard are given up, or come from an old backup.
  void give_up_keys_of(const Topology& topology, const std::string& shard);

  RunResult result();

 private:
  struct Key {
    std::string name;
    Database database;
    std::uint32_t unit = 0;
  };

  // Calls `visit` for the keys that the topology gives to the shard, and with `or_wanted` for those on their
  // way.
  void for_each_key_of(const Topology& topology, const std::string& shard, bool or_wanted,
                       const std::function<void(std::size_t key)>& visit) const;
  // Sends one command for each of the keys, in its database, and returns their replies.
  Talker::Replies ask_about(const Address& front, const std::vector<std::size_t>& keys,
                            const std::function<Talker::Command(std::size_t key)>& command);
  // Records the writes. `crashes`: the number of crashes when they were sent.
  void record_writes(const std::vector<std::size_t>& keys, const std::vector<std::uint64_t>& values,
                     const Talker::Replies& replies, std::size_t crashes);
  void wait_out_deadline();

  Plan plan_;
  SimWorld world_;
  OwnershipLog ownership_;
  SimCluster cluster_;
  SimRng rng_;
  SimProcess& client_;
  std::vector<Key> keys_;
  KeyLedger ledger_;
  std::uint64_t next_value_ = 1;
  std::size_t crashes_ = 0;
  std::size_t requests_ = 0;
  std::vector<std::string> notes_;
};

}  // namespace ringhold::sim
