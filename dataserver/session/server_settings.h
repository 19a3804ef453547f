// ServerSettings decides which values of the cluster's parameters are in force at a data server, applies them,
// and carries out the CONFIG SET of its clients. A value comes from the first of these that has one:
//
//   the topology ─▶ the shard's own settings ─▶ the safest flags of the shard's replicas
//
// A shard has settings of its own only while no cluster can keep them. The rules are in cluster/users/README.md.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "cluster/users/settings_publisher.h"
#include "common/process/config_table.h"
#include "dataserver/pubsub/keyspace_notifications.h"
#include "dataserver/session/settings_file.h"
#include "dataserver/shard/durable_shard.h"

namespace ringhold {

class ServerSettings {
 public:
  // `durable` points to the same object as `shard`, or is null on a cache.
  ServerSettings(const World& world, const DataServerOptions& options, LocalShard& shard,
                 DurableShard* durable, KeyspaceNotifications& notifications);
  ~ServerSettings();
  ServerSettings(const ServerSettings&) = delete;
  ServerSettings& operator=(const ServerSettings&) = delete;

  // Reads the shard's own settings. Call it before any key is loaded.
  Result<void> start();
  // Applies the values that are in force now. Call it when the topology, or that of a cache's keys, has changed.
  void refresh();
  void tick();
  void report_waits(WaitReport& waits) const;

  // Returns the value in force. Precondition: `name` is in default_shard_settings().
  std::string get(const std::string& name) const { return parameters_.get(name); }
  // Carries out a client's CONFIG SET. `done` is called in a later callback.
  void change(const SettingValues& values, const SettingsPublisher::Done& done);
  // Takes the values that a proxy gives to each leader during an upgrade. The error is a complete reply.
  Result<void> take_from_proxy(const SettingValues& values);

 private:
  struct MemoryFlags {
    std::uint64_t max_memory = 0;
    EvictionPolicy eviction = EvictionPolicy::kNone;
  };
  // A client's change of `own_` that is not safe from a restart or a failover yet.
  struct OwnChange {
    std::uint64_t number = 0;
    MonoTime deadline{};
    SettingsPublisher::Done done;
  };

  bool has_older_replica() const;
  Result<void> set_own(const SettingValues& values);
  void change_own(const SettingValues& values, const SettingsPublisher::Done& done);
  void store_own(SettingValues values);
  void read_notes();
  void write_note();
  bool is_known_to_shard(std::uint64_t change) const;
  void answer_own_changes();
  SettingValues stored_values() const;
  void apply_limit(const std::string* set);
  void log_value(const std::string& name, const std::string& value, bool is_stored) const;

  World world_;
  LocalShard& shard_;
  DurableShard* const durable_;
  KeyspaceNotifications& notifications_;
  TopologyHolder& topology_ = shard_.placement().topology();
  ConfigTable parameters_;       // Its setters change the parts of the server.
  const bool is_limit_derived_;  // True if the server was started without --max-memory.
  MemoryFlags own_flags_;
  MemoryFlags shard_flags_ = own_flags_;  // The largest limit and the mildest policy of all replicas.
  SettingValues initial_;                 // The values that the server has started with.
  SettingValues applied_;
  // The limit that overrides the server's own, if there is one.
  std::optional<std::uint64_t> applied_limit_;
  ClusterSettings own_;  // Its `change` is a wall time, so that the replicas agree on the newest.
  SettingsFile file_;
  std::map<raft::ReplicaId, std::uint64_t> changes_of_members_;  // The `own_.change` of each.
  std::deque<OwnChange> own_changes_;
  SettingsPublisher publisher_{world_, topology_};
  MonoTime next_hand_over_at_{};  // When `own_` is next offered to the cluster.
  std::unique_ptr<Timer> refresh_timer_;
};

}  // namespace ringhold
