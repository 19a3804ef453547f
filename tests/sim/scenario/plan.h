// What a seed stands for: the sizes, the clients, the weather and the faults of one run.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "common/base/release_level.h"
#include "dataserver/server.h"
#include "tests/sim/load/sim_client.h"
#include "tests/sim/world/fabric.h"

namespace ringhold::sim {

// Of a release that writes something new, for servers that are upgraded.
inline constexpr ReleaseLevel kNextLevel = kOwnLevel + 1;

struct FaultMix {
  // Weights; zero switches a kind off.
  std::uint64_t cut = 0;
  std::uint64_t stall = 0;
  std::uint64_t pause = 0;
  std::uint64_t crash = 0;
  std::uint64_t refuse = 0;
  std::uint64_t weather = 0;
  std::uint64_t clock = 0;  // a wall clock jumps; only with one_at_a_time
  std::uint64_t full_disk = 0;
  std::uint64_t slow_disk = 0;
  std::uint64_t wrong_start = 0;   // a clock is wrong when its server starts; only with one_at_a_time
  std::uint64_t restart = 0;       // a data server stops as at SIGTERM; only without one_at_a_time
  std::uint64_t failover = 0;      // a leader crashes or pauses for a moment
  std::uint64_t hung_disks = 0;    // of a shard's followers; only without one_at_a_time
  std::uint64_t addresses = 0;     // servers get other IP addresses; likewise, and with Plan::has_names
  std::int64_t interval_ms = 300;  // mean pause between two faults

  // Only what happens to one server, never to two at the same time, and with time in between to catch up: a
  // majority of each shard lives.
  bool one_at_a_time = false;
  // Also crashes and slow disks at the worst moments of edits that take slots (chaos_edits.cpp).
  bool at_edits = false;
  // Instead, leaders lose their followers just after they have run a script.
  bool at_scripts = false;

  std::uint64_t total() const {
    return cut + stall + pause + crash + refuse + weather + clock + full_disk + slow_disk + wrong_start +
           restart + failover + hung_disks + addresses;
  }
};

// Who edits, if several do: see team.h.
enum class TeamWork : std::uint8_t { kNone, kOwnFiles, kRevisions };

struct Plan {
  std::uint64_t seed = 0;
  std::uint32_t servers = 3;   // in the first servers.json
  std::uint32_t replicas = 0;  // so many servers with data directories for each of those; 0: they are caches
  std::uint32_t replica_spares = 0;      // more of each shard, which an edit may add
  std::uint32_t shard_spares = 0;        // more shards, which an edit may add
  std::uint64_t snapshot_log_bytes = 0;  // of replicas: how often they take snapshots
  std::uint64_t archive_log_bytes_max = limits::kArchiveLogBytesMax;
  std::uint32_t spares = 1;   // more that an edit may add
  std::uint32_t proxies = 1;  // none: one shard that no topology governs
  std::uint32_t workers = 1;  // of each proxy
  std::uint32_t conns = 3;    // connections per data server, of each proxy
  // The nth proxy runs on the loop of the nth data server, as with --proxy, and crashes with it.
  bool hosts_proxies = false;
  bool delays_spare_links = false;  // as a proxy does by default; else all connect at once
  std::uint32_t clients = 4;
  std::uint64_t direct_percent = 20;  // clients that use data servers directly
  bool short_form = false;
  bool has_names = false;  // data servers are listed by host name
  bool backups = false;    // caches have backup files; only the scenario `caches` accounts for their keys
  std::chrono::milliseconds backup_interval = DataServerOptions().backup_interval;
  std::int64_t duration_ms = 3000;
  std::int64_t edit_interval_ms = 0;  // mean pause between two edits of servers.json; zero: none
  // They come at bad moments, several at once, and the proxies' files differ for seconds.
  bool hasty_edits = false;
  TeamWork team = TeamWork::kNone;
  bool moves_slots = false;     // they add, remove and weigh shards that keep logs, from the first write on
  bool founds_by_hand = false;  // some shards, before there is a cluster or beside it
  bool upgrades = false;        // a data server that starts again is of the next release
  // Clients of several databases, of lines and of long subscriptions; edits place the databases.
  bool has_applications = false;
  // Of these: see TenantsOptions. With the second, edits change weights instead of moving databases.
  bool has_pipelines_and_scripts = false;
  bool has_stamped_spread = false;
  // The keys of database 0 have no hash tags. With `races`, the clients of `everything` are an Exchange.
  bool is_untagged = false;
  bool races = false;
  bool has_only_failovers = false;  // then none of them gets an error at a proxy
  // The scenario `everything`: so many clients of it, and edits of all kinds.
  std::uint32_t mixed_clients = 0;
  std::uint64_t large_bytes = 0;  // of some of their values
  std::uint64_t max_memory = 0;   // of each data server
  EvictionPolicy eviction = EvictionPolicy::kNone;
  // Transactions ask how values are laid out (OBJECT ENCODING, SSCAN), so replicas keep different replies.
  bool keeps_layout_replies = false;
  ReleaseLevel first_level = kOwnLevel;     // of each data server, until it starts again
  bool has_distinct_ids = false;            // clients of different processes, as outside the simulator
  std::string users_file;                   // of the first proxy; empty: none
  std::vector<std::string> moving_tenants;  // edits ask for them at one shard or another
  // The scenario `traffic`: its clients, with large_bytes, and edits of all kinds.
  bool has_traffic = false;
  std::uint32_t ballast_keys = 0;
  bool has_long_moves = false;                   // of many keys, beside few clients
  std::chrono::microseconds disk_time_max{0};    // of all data servers; zero: the usual
  bool checks_pace = true;                       // that a pipeline takes only a few commits
  bool checks_drain = true;                      // that nothing is left when clients have gone
  std::uint64_t entries_per_comparison = 8;      // how often the states of replicas are compared
  std::chrono::milliseconds zone_round_trip{0};  // the longest between two zones; zero: there are none
  bool measures_disks = false;                   // data servers know their free space, and refuse writes
  Weather weather;
  FaultMix faults;
  ClientOptions client;  // what all clients have in common

  std::uint32_t servers_per_shard() const { return (replicas > 0 ? replicas : 1) + replica_spares; }
  bool has_zones() const { return zone_round_trip.count() > 0; }
  // Most edits then put all of database 0 on one shard, or spread it again.
  bool gathers_slots() const {
    return (moves_slots || mixed_clients > 0 || has_traffic) && seed % 7 == 3 && !short_form &&
           first_level == kOwnLevel;
  }
  bool has_faults() const { return faults.total() > 0 || faults.at_edits || faults.at_scripts; }
  // The nth servers of all shards run on one machine, so proxies move leaders. Not where nothing else
  // happens: there, no leader may change.
  bool shares_machines() const {
    return replicas > 1 && proxies > 0 && !has_zones() && seed % 2 == 0 &&
           (faults.total() > 0 || edit_interval_ms > 0);
  }
};

Plan make_plan(std::uint64_t seed);
// Shards of several replicas behind proxies.
Plan make_replica_plan(std::uint64_t seed);
// The same without proxies, or with some that nobody uses.
Plan make_direct_plan(std::uint64_t seed);
// Behind proxies, with replicas that come and go while their shard is in trouble; or with a team.
Plan make_edits_plan(std::uint64_t seed);
// The same, with shards some of which people have founded by hand.
Plan make_founding_plan(std::uint64_t seed);
// Shards whose clocks and disks are in trouble, and clients that take locks.
Plan make_clocks_plan(std::uint64_t seed);
// Shards that come, go and change their weights while clients write to them: their slots move.
Plan make_resize_plan(std::uint64_t seed);
// Shards whose servers are upgraded one at a time, by what ends them.
Plan make_upgrades_plan(std::uint64_t seed);
// Servers that take each other's IP addresses, and whose names follow late.
Plan make_addresses_plan(std::uint64_t seed);
// Data servers that run the proxies in their own processes.
Plan make_single_plan(std::uint64_t seed);
// Shards between which databases move, and clients that rely on what one Redis promises.
Plan make_applications_plan(std::uint64_t seed);
// All commands, faults and edits at once.
Plan make_everything_plan(std::uint64_t seed);
Plan make_across_plan(std::uint64_t seed);
// The same in three zones that are far apart.
Plan make_zones_plan(std::uint64_t seed);
// Clients as programs have them, in calm, in failovers, or under all faults.
Plan make_traffic_plan(std::uint64_t seed);
std::string describe(const Plan& plan);

}  // namespace ringhold::sim
