// Node: what the parts of one data server share. One loop, one Node; it outlives every session.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "cluster/admin/cluster_reply_cache.h"
#include "cluster/control/part.h"
#include "cluster/peer/topology_holder.h"
#include "cluster/upstream/abandoned_waits.h"
#include "cluster/upstream/leader_watch.h"
#include "cluster/upstream/router.h"
#include "common/process/audit_log.h"
#include "common/process/config_table.h"
#include "common/process/key_sample.h"
#include "common/process/server_commands.h"
#include "common/process/slowlog.h"
#include "common/process/stats.h"
#include "common/reactor/world.h"
#include "common/session/turn_share.h"
#include "dataserver/backup/backup_job.h"
#include "dataserver/blocking/blocked_clients.h"
#include "dataserver/blocking/replica_acks.h"
#include "dataserver/membership/authority.h"
#include "dataserver/migration/slot_importer.h"
#include "dataserver/migration/slot_migrator.h"
#include "dataserver/pubsub/channel_registry.h"
#include "dataserver/pubsub/keyspace_notifications.h"
#include "dataserver/pubsub/publisher.h"
#include "dataserver/replica/log_clock.h"
#include "dataserver/replica/logged_eviction.h"
#include "dataserver/replica/replica.h"
#include "dataserver/scripts/long_work.h"
#include "dataserver/scripts/script_engine.h"
#include "dataserver/server.h"
#include "dataserver/shard/ownership.h"
#include "dataserver/store/store.h"

namespace ringhold {

struct Node {
  Node(World world_, DataServerOptions options_);
  ~Node();

  // Whether it has a data directory, so that everything it acknowledges is in its shard's log.
  bool is_durable() const { return !options.data_dir.empty(); }
  // Whether it is a replica that leads the shard for which the topology lists it.
  bool replica_leads() const { return replica != nullptr && replica->leads() && !is_misplaced; }
  // Whether it may answer for its shard: it is the leader, or a cache.
  bool leads() const { return is_durable() ? replica_leads() : !is_misplaced; }
  // Whether it is a follower: one of several replicas, and not the leader.
  bool follows() const;
  // The leader of this server's shard, as reported to other processes. A cache is its own leader.
  LeaderMessage leadership() const;
  // Whether one of its shard's replicas has this address.
  bool is_replica_at(std::string_view address) const;
  // Whether commands can be forwarded to another server, by the topology or, without one, by the list of
  // replicas in the shard's log.
  bool can_forward() const { return router.topology() != nullptr; }
  // Makes that possible for a cache without a topology, which then forwards to itself.
  void reach_itself();
  // Passes changes in the list of replicas to the router. Call it at intervals.
  void note_members();
  // The shard that lists this server, as the router knows it; null if there is none.
  const Shard* own_shard() const;
  control::Self identity() const { return {self, is_durable(), replica_id, shard_id()}; }
  Id128 shard_id() const { return replica != nullptr ? replica->identity().shard : Id128{}; }
  // The last log entry that is applied to its keys; 0 for a cache.
  std::uint64_t applied() const;
  // The state of slots that are moving to or from this shard. Null for a durable server without a log yet.
  const SlotMoves* moves() const;
  // Null for a durable server without a log yet.
  ChangedKeys* changed_keys();
  FunctionLibraries& functions();
  // The id of the shard for which this server hands over or receives slots; none if there is none.
  Id128 served_shard() const;
  // Records a step of a move: in the log (`is_behind`: after all commands submitted so far), or at a cache at
  // once. See Replica::propose.
  void log_move(std::string payload, bool is_behind, const Replica::ProposalDone& done);
  // The level that all replicas of its shard support; the first level for a cache, which has no log.
  ReleaseLevel log_level() const { return replica != nullptr ? replica->log_level() : kFirstLevel; }
  // The shard's log time at the beginning of this turn (see LogClock). A cache has no log; its time never
  // goes back either.
  UnixMs log_time() { return log_time_at(world.clock.turn_time()); }
  // The log time now.
  UnixMs fresh_log_time() { return log_time_at(world.clock.now()); }
  // The log time for a command that is executed without the log. In a cache, a time to live begins when the
  // command arrives (`now`), not when a long turn began. A replica executes only reads this way, and uses the
  // time at the beginning of the turn.
  UnixMs execution_time(MonoTime now) {
    return is_durable() || now == MonoTime{} ? log_time() : log_time_at(now);
  }
  // How far log time is ahead of all clocks because one of them was wrong; normally 0.
  std::chrono::milliseconds log_time_ahead() const { return log_clock_.ahead(); }
  // Logs when log time gets ahead of the clocks, and when that is over. Every limits::kHousekeepingInterval.
  void watch_log_time();
  // Keys whose deadline is not after this may be removed: no command will meet them.
  UnixMs reclaim_time();
  // Memory at its bound (--max-memory). Before a command that may add to the store: makes room for it, or
  // says that there is none.
  bool make_room(std::span<const std::string_view> args);
  // Whether keys may be evicted when memory is at its limit.
  bool can_evict() const;
  MemoryBound memory_bound() const;
  // Another slice of eviction, while memory is above its bound; true if there is more to do.
  bool evict_slice();
  // Whether the command, and all later ones of its client, must wait for on_room, because the disk or
  // eviction has to catch up first, or the log.
  bool must_wait(const CommandRow& row, Database database);
  // Whether the command is refused because it would have to wait for a script that has been running for too
  // long.
  bool is_too_busy_for(const CommandRow& row) const;
  // Whether a client that adds a small key is refused.
  bool is_full() const;
  // Whether must_wait() can be true for any command. A cheap check before a command is decoded.
  [[gnu::always_inline]] bool somebody_may_wait() {
    return work.is_busy() || disk_is_behind() || memory_is_over() || awaits_log() || awaits_topology() ||
           (replica != nullptr && (replica->is_loaded() || replica->coming_level() > log_level()));
  }
  // Whether a write on all keys must wait because slots are being handed over.
  bool awaits_hand_over();
  // Calls on_room if commands were waiting and can be executed now.
  void note_room();

  // Restores the topology from the server's backup. The server has no slots until others confirm that
  // topology, or show a newer one (TopologyHolder). Preconditions: it has no topology, and knows its own
  // address.
  void remember_topology(TopologyPtr remembered);
  // Called when the topology has changed.
  void on_topology_changed();
  // Logs what the newest topology means for this server. At intervals, because a log that is read at the
  // start has all the past ones.
  void log_topology();
  // Updates the set of served slots, by the topology and the applied part of the shard's log.
  void update_ownership();

  World world;
  DataServerOptions options;
  Address self;  // advertised
  Store store;
  TopologyHolder topology;
  Ownership ownership;
  Router router;  // to leaders and other shards, for commands that this server may not execute
  AbandonedWaits abandoned_waits{world.scheduler};
  LeaderWatch leaders{world, router};
  ServerStats stats;
  Slowlog slowlog;
  TurnShare turns;
  AuditLog audit;
  KeySample key_sample;
  ConfigTable config;
  ClusterReplyCache cluster_replies;
  ProcessFacts facts;
  std::unique_ptr<Replica> replica;        // null: a cache, or a server without a shard
  std::unique_ptr<SlotMoves> cache_moves;  // null unless this is a cache
  ChangedKeys cache_changes{store};        // of a cache
  FunctionLibraries cache_functions;
  ReplyRecords cache_records;  // only of flushes: see replica/shared_stamps.h
  // The topology lists it for a shard that it cannot serve: see control::trouble_of.
  bool is_misplaced = false;
  // Clients keep it or its leader so busy that they would notice bursts of other work: see Housekeeping.
  bool is_under_load = false;
  Id128 replica_id;  // of a server with a data directory, once it is durable
  LoggedEviction logged_eviction{store};
  LongWork work{world};
  ScriptEngine scripts{{.is_full = [this] { return !make_room({}); },
                        .on_slice_end = [this] { work.pause(); },
                        .now = [this] { return fresh_log_time(); },
                        .is_slice_over = [this] { return work.is_slice_over(); }}};
  Authority authority{*this};
  SlotMigrator mover{*this};
  SlotImporter arrivals{*this};
  BlockedClients waiters{*this};
  ChannelRegistry channels{*this};
  ReplicaAcks copies{*this};
  KeyspaceNotifications key_events{*this};
  Publisher messenger{*this};
  std::unique_ptr<BackupJob> backup;  // null: this server makes none
  std::uint64_t keys_loaded = 0;      // from the backup, at the start
  std::uint64_t keys_expired = 0;     // ... that were not loaded, because they had expired
  std::uint64_t forwarded = 0;        // commands that were forwarded to other servers
  ByteBuffer encoded;                 // scratch of Executor::encode
  std::function<void()> on_shutdown_request;
  std::function<void()> on_room;
  std::function<void()> on_load;        // what it refuses may have changed
  std::function<void()> on_leadership;  // the leader of its shard may have changed
  std::function<void(const std::string& why)> on_fault;
  std::function<void(const JoinMessage&)> on_join;  // a replica asks to join its shard
  // Another replica asks this server to join its shard.
  std::function<void(const std::string& address)> on_invite;
  // Asks another server to join this shard. Only with a data directory.
  std::function<void(const Address& invitee, std::function<void(const Result<void>&)> done)> invite;
  // Writes the first topology of a cluster to its shard's log. Only with a data directory.
  std::function<void(Topology topology, std::function<void(bool is_founded)> done)> found_cluster;
  std::function<void()> on_tick;  // every limits::kHousekeepingInterval
  // The name of a connected proxy or server that does not support that level; empty if all do.
  std::function<std::string(ReleaseLevel level)> older_caller;

 private:
  UnixMs log_time_at(MonoTime now);
  bool disk_is_behind() const;
  // Whether it leads its shard but has not yet applied all entries of earlier leaders, and so does not know
  // which slots are served.
  bool awaits_log() const;
  // Whether the command is too new for the log now, but will not be in a moment.
  bool awaits_level(const CommandRow& row, Database database) const;
  // Whether a topology that is being written to the log changes this shard's slots, so that keys are about to
  // come or go.
  bool awaits_topology() const;
  bool memory_is_over() const;
  Evictable evictable() const;

  LogClock log_clock_;
  UnixMs told_time_ = 0;  // of a cache: the latest time that was given out
  bool is_time_ahead_ = false;
  raft::Membership forwards_to_;  // the members that the router uses while there is no topology
  std::string trouble_;           // see is_misplaced
  TopologyVersion logged_;        // see log_topology
  bool was_alone_ = false;        // it served all slots before there was a topology that has not been logged
  TopologyVersion backed_up_;     // the topology in the last backup, or in the next one
  bool somebody_waits_ = false;
};

}  // namespace ringhold
