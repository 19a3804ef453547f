// The simulated cluster: real data servers and real proxies, each a process of the simulated world.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/topology/servers_file.h"
#include "common/reactor/local_network.h"
#include "dataserver/server.h"
#include "proxy/proxy.h"
#include "tests/sim/raft/state_hash.h"
#include "tests/sim/scenario/ownership_log.h"
#include "tests/sim/scenario/plan.h"
#include "tests/sim/world/sim_world.h"

namespace ringhold::sim {

inline constexpr const char* kServersFile = "servers.json";
inline constexpr const char* kBackupFile = "dump.rh";

inline constexpr const char* kUsersFile = "users.acl";

struct SimServer {
  std::string name;  // of the process; the shard has the same, or its address in the short form
  std::string shard;
  Address address;
  std::string machine;  // see Plan::shares_machines
  std::string zone;
  LeaderZones leader_zones;
  // The --buffer-memory from which its MemoryLimits are computed at its next start.
  std::uint64_t buffer_memory = limits::kBufferBytesTotal;
  SimProcess* process = nullptr;
  std::string join;                     // --join: of one without a proxy
  bool bootstrap = false;               // --bootstrap
  bool is_named = true;                 // --name, if there are proxies
  bool is_ready = false;                // it has said so
  ReleaseLevel level = kOwnLevel;       // of the release that it runs from its next start on
  std::unique_ptr<LocalNetwork> local;  // if it runs a proxy: see Plan::hosts_proxies
  std::unique_ptr<DataServer> program;
  std::uint64_t compared = 0;  // the last entry after which its state was looked at
  // DataServer::ReplicaView's counters, of the lives that have ended.
  std::uint64_t differences = 0;
  std::uint64_t unreadable_snapshots = 0;
};

bool is_listed(const std::vector<ShardSpec>& wanted, const SimServer& server);

struct SimProxy {
  std::string name;
  Address address;
  SimProcess* process = nullptr;
  std::vector<std::string> loops;  // names for messages: control, then the workers
  std::unique_ptr<Proxy> program;
};

class SimCluster {
 public:
  SimCluster(SimWorld& world, const Plan& plan, OwnershipLog& ownership);
  ~SimCluster();
  SimCluster(const SimCluster&) = delete;
  SimCluster& operator=(const SimCluster&) = delete;

  std::vector<SimServer>& servers() { return servers_; }
  std::vector<SimProxy>& proxies() { return proxies_; }
  const std::vector<SimServer>& servers() const { return servers_; }
  const std::vector<SimProxy>& proxies() const { return proxies_; }

  void start(SimServer& server);
  // False (and no violation) where servers.json is bad or missing, as a proxy then does not start.
  bool start(SimProxy& proxy);
  void crash(SimServer& server, CrashMode mode);
  void crash(SimProxy& proxy, CrashMode mode);
  // Restarts those of an older release, which could not join a shard whose log has been upgraded.
  void upgrade_older_servers();
  // Called after each turn of a server that runs.
  std::function<void(SimServer&)> after_turn;
  // The same, for checks.
  std::function<void(SimServer&)> check_turn;

  // Do all living processes go by the same topology, and does it say `wanted`? The answer names the first
  // that does not.
  std::string disagreement(const std::vector<ShardSpec>& wanted) const;
  // The first shard of which not all replicas that are `wanted`, and they alone, are voters that have applied
  // the same, with a leader; empty: all is well, or there are only caches.
  std::string incomplete_shard(const std::vector<ShardSpec>& wanted) const;
  // The other servers of its shard, spares included.
  std::vector<Address> peers_of(const SimServer& server) const;
  // Is there a living server that leads the shard, or thinks so?
  bool is_led(const std::string& shard) const;
  // By how many leaders of the shards that are `wanted` two machines differ at most.
  int leaders_apart(const std::vector<ShardSpec>& wanted) const;
  // Of its living replicas, as the one sees it that knows of the most entries; empty: none lives.
  raft::Membership members_of(const std::string& shard) const;
  // Whether all replicas that are `wanted` say that their logs are of that level.
  bool logs_are_of(ReleaseLevel level, const std::vector<ShardSpec>& wanted) const;
  // A line for each server that keeps a log.
  std::string describe_replicas() const;

  // Stops everything as SIGTERM does, then destroys it; a violation if something does not stop, or leaves a
  // stream, a timer or a file watch behind.
  void stop_all();

 private:
  struct State {
    std::array<std::uint64_t, 3> hashes{};  // of keys, replies and moves
    KeyHashes keys;                         // for messages; only where they have many types
  };

  // The other program of the same process, or null.
  SimProxy* proxy_in(const SimServer& server);
  SimServer* host_of(const SimProxy& proxy);
  bool start_proxy(SimProxy& proxy, SimLoop& loop, World control, std::vector<World> workers);
  void observe(SimProxy& proxy);
  void check_nothing_left(const SimProcess& process);
  void compare_state(SimServer& server);
  void check_first_keys(const SimServer& server);
  void restart_later(SimServer& server, std::uint32_t life);

  SimWorld& world_;
  const Plan& plan_;
  OwnershipLog& ownership_;
  std::set<Id128> formed_shards_;  // those that have had enough voters
  std::vector<SimServer> servers_;
  std::vector<SimProxy> proxies_;
  // Of replicas: what each shard's state was after an entry, as the first one had it.
  std::map<std::pair<std::string, std::uint64_t>, State> states_;
};

}  // namespace ringhold::sim
