// ProcessState holds the counters, logs and settings of a data server that do not belong to its shard.
#pragma once

#include "cluster/admin/cluster_reply_cache.h"
#include "common/process/audit_log.h"
#include "common/process/config_table.h"
#include "common/process/key_sample.h"
#include "common/process/server_commands.h"
#include "common/process/slowlog.h"
#include "common/process/stats.h"
#include "common/process/wait_watch.h"
#include "common/session/client_pause.h"
#include "common/session/turn_share.h"
#include "common/status/leader_zones.h"
#include "dataserver/session/link_memory.h"
#include "dataserver/session/server_events.h"
#include "dataserver/session/usage_gauge.h"

namespace ringhold {

class ServerSettings;

struct ProcessState {
  ProcessState(World& world, const Authenticator& local_users, ServerEvents* kept_events)
      : turns(world), users(local_users, acl_log, meters), links(world), events(kept_events) {}

  ServerStats stats;
  Slowlog slowlog;
  // Divides the time of each event-loop turn among the connections.
  TurnShare turns;
  AuditLog audit;
  AclLog acl_log;
  // Counts the clients and the command rate of each tenant.
  TenantMeters meters;
  UserDirectory users;
  // The state of CLIENT PAUSE.
  Pause pause;
  // The operations that have been waiting for a long time.
  WaitWatch waits;
  // A sample of the keys that recent commands have used.
  KeySample key_sample;
  ConfigTable config;
  // Has the parameters of `config` that belong to the cluster.
  ServerSettings* settings = nullptr;
  LeaderZones leader_zones;
  ClusterReplyCache cluster_replies;
  ProcessFacts facts;
  // Limits the memory of the links from proxies and other servers.
  LinkMemory links;
  // The CPU time and the memory of the process.
  UsageGauge usage;
  // How far backups had read this server's snapshots at the last tick. See ArchiveCommands::progress.
  std::optional<CopyProgress> copy;
  // Null if the server does not record events.
  ServerEvents* const events;
  // When a script last used a key of database 0 that it had not declared.
  UnixMs undeclared_key_used_at = 0;
};

}  // namespace ringhold
