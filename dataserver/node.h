// Node: owns the parts of one data server, and passes calls and events between them.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "dataserver/blocking/blocked_clients.h"
#include "dataserver/blocking/replica_acks.h"
#include "dataserver/dispatch/dispatcher.h"
#include "dataserver/dispatch/forwarder.h"
#include "dataserver/membership/authority.h"
#include "dataserver/migration/slot_importer.h"
#include "dataserver/migration/slot_migrator.h"
#include "dataserver/pubsub/channel_registry.h"
#include "dataserver/pubsub/keyspace_notifications.h"
#include "dataserver/pubsub/publisher.h"
#include "dataserver/session/process_state.h"
#include "dataserver/session/server_info.h"
#include "dataserver/shard/cache_shard.h"
#include "dataserver/shard/durable_shard.h"
#include "dataserver/shard/load_gauge.h"

namespace ringhold {

struct Node final : ShardObserver {
  Node(World world_, DataServerOptions options_);
  ~Node() override;

  World world;
  DataServerOptions options;
  const std::unique_ptr<CacheShard> cache;
  const std::unique_ptr<DurableShard> durable_shard;
  DurableShard* const durable = durable_shard.get();
  LocalShard& shard = durable != nullptr ? static_cast<LocalShard&>(*durable) : *cache;
  Forwarder forwarder{world, options, shard};
  Backpressure backpressure{shard, [this] { on_room(); }};
  Dispatcher dispatcher{world.clock, shard, backpressure};
  ProcessState process{world};
  LoadGauge load{process.stats, shard.store()};

  // --- passed on ---
  bool is_durable() const { return durable != nullptr; }
  bool replica_leads() const { return durable != nullptr && durable->leads(); }
  bool leads() const { return shard.leads(); }
  bool follows() const { return shard.follows(); }
  LeaderMessage leadership() const { return shard.leadership(); }
  bool can_forward() const { return forwarder.can_forward(); }
  void reach_itself() { forwarder.reach_itself(); }
  const Shard* own_shard() const { return forwarder.own_shard(); }
  control::Self identity() const { return shard.identity(); }
  Id128 shard_id() const { return identity().shard; }
  std::uint64_t applied() const { return durable != nullptr ? durable->applied() : 0; }
  const SlotMoves* moves() const { return &shard.state().moves(); }
  FunctionLibraries& functions() { return shard.state().functions(); }
  Id128 served_shard() const { return shard.served_shard(); }
  void log_move(std::string payload, bool is_behind, const Replica::ProposalDone& done) {
    shard.propose(std::move(payload), is_behind, done);
  }
  ReleaseLevel log_level() const { return shard.log_level(); }
  UnixMs log_time() { return shard.log_time(); }
  UnixMs fresh_log_time() { return shard.clock().fresh(); }
  std::chrono::milliseconds log_time_ahead() const { return shard.clock().ahead(); }
  bool make_room(std::span<const std::string_view> args) { return shard.memory().make_room(args); }
  bool can_evict() const { return shard.memory().can_evict(); }
  bool is_full() const { return shard.memory().is_full(); }
  bool must_wait(const CommandRow& row, Database database) { return backpressure.must_wait(row, database); }
  bool is_too_busy_for(const CommandRow& row) const { return dispatcher.is_too_busy_for(row); }
  bool awaits_hand_over() { return backpressure.awaits_hand_over(); }

  struct ReplicaPointer {
    DurableShard* shard;
    Replica* operator->() const { return shard->replica(); }
    Replica& operator*() const { return *shard->replica(); }
    bool operator==(std::nullptr_t) const { return shard == nullptr || shard->replica() == nullptr; }
  } replica{durable};
  const Address& self = shard.placement().self();
  Store& store = shard.store();
  LongWork& work = shard.work();
  ScriptEngine& scripts = shard.scripts();
  TopologyHolder& topology = shard.placement().topology();
  Ownership& ownership = shard.placement().ownership();
  Router& router = forwarder.router();
  AbandonedWaits& abandoned_waits = forwarder.abandoned_waits();
  LeaderWatch& leaders = forwarder.leaders();
  ServerStats& stats = process.stats;
  Slowlog& slowlog = process.slowlog;
  TurnShare& turns = process.turns;
  ConfigTable& config = process.config;
  ProcessFacts& facts = process.facts;

  // --- parts ---
  Authority authority{world,
                      shard,
                      durable,
                      {[this](Topology first, std::function<void(bool)> done) {
                         found_cluster(std::move(first), std::move(done));
                       },
                       [this](ReleaseLevel level) { return older_caller(level); }}};
  SlotMigrator mover{world, shard, authority, load};
  SlotImporter arrivals{shard};
  BlockedClients waiters{world, shard, dispatcher};
  ChannelRegistry channels{world, shard};
  ReplicaAcks copies{world.scheduler, shard};
  KeyspaceNotifications key_events{world.scheduler, shard, channels};
  Publisher messenger{forwarder};
  ServerInfo info{world.clock, shard, durable, forwarder, process};

  std::function<void()> on_shutdown_request;
  std::function<void()> on_room;
  std::function<void()> on_load;        // what it refuses may have changed
  std::function<void()> on_leadership;  // the leader of its shard may have changed
  std::function<void(const std::string& why)> on_stop;
  // Writes the first topology of a cluster to its shard's log. Only with a data directory.
  std::function<void(Topology topology, std::function<void(bool is_founded)> done)> found_cluster;
  std::function<void(const JoinMessage&)> on_join;  // a replica asks to join its shard
  std::function<void(const std::string& address)> on_invite;
  // The name of a connected proxy or server that does not support that level; empty if all do.
  std::function<std::string(ReleaseLevel level)> older_caller;

 private:
  void on_election() override;
  void on_leader_changed() override;
  void on_topology_changed() override;
  void on_ownership_changed() override;
  void on_moves_changed() override;
  void on_messages(const std::vector<SentMessage>& messages) override;
  void on_load_changed() override { on_load(); }
  void on_fault(const std::string& why) override {
    if (on_stop) on_stop(why);
  }
};

}  // namespace ringhold
