// DataSession: commands about this server, its backups, its shard and its cluster.
#include "dataserver/session/data_session.h"

#include "cluster/admin/cluster_commands.h"
#include "cluster/admin/member_commands.h"
#include "common/base/text.h"
#include "common/process/metrics_text.h"
#include "dataserver/membership/member_commands.h"
#include "dataserver/session/server_info.h"

namespace ringhold {

// A command about its shard, which the leader has to execute.
void DataSession::ask_leader(const CommandRow& row, Args args) {
  const Shard* own = node_.own_shard();
  const auto slot = own == nullptr ? std::nullopt : node_.router.topology()->first_slot(*own);
  if (!slot) return answer_no_leader();
  const Ticket ticket = defer();
  channel().submit_to_slot({row, args, client().version, client().role}, *slot, *this, ticket);
}

void DataSession::execute_about_server(const CommandRow& row, Args args) {
  if (row.id == CommandId::kShutdown) {
    shut_down(args, node_.on_shutdown_request);
  } else if (row.id == CommandId::kDebugSleep) {
    sleep(args);
  } else if (row.id == CommandId::kReady) {
    answer_ready();
  } else if (row.routing == Routing::kCluster) {
    execute_cluster(row, args);
  } else if (row.id == CommandId::kMemberList) {
    ReplyWriter writer = reply();
    write_member_list(writer, node_.info.cluster_status(), args);
  } else if (row.id == CommandId::kMemberAdd) {
    invite(args);
  } else if (row.id == CommandId::kMemberTransfer && node_.follows() && node_.can_forward()) {
    ask_leader(row, args);
  } else if (row.routing == Routing::kMember) {
    ReplyWriter writer = reply();
    execute_member_command(node_.durable, row, args, writer);
  } else if (row.id == CommandId::kSave || row.id == CommandId::kBgsave || row.id == CommandId::kLastsave) {
    execute_backup(row, args);
  } else {
    const bool metrics = row.id == CommandId::kMetrics;
    const WorkerSnapshot workers =
        host_.snapshot(metrics ? ServerNeeds{.stats = true} : server_command_needs(row));
    const ServerInfo::Snapshot figures = node_.info.snapshot();
    const ProcessSnapshot process{node_.facts,
                                  workers,
                                  figures.store,
                                  figures.cluster,
                                  *node_.options.probe,
                                  row.id == CommandId::kTime ? key_time() : world().clock.wall_ms(),
                                  world().clock.turn_time(),
                                  figures.extra,
                                  figures.backup,
                                  figures.replication};
    if (metrics) {
      answer_metrics(process);
      return;
    }
    ReplyWriter writer = reply();
    ServerCommandContext context{
        row, args, writer, mutable_client(), process, node_.config, environment().authenticator};
    execute_server_command(context);
    host_.apply(context.effects);
  }
}

void DataSession::complete_with(Ticket ticket, const Result<void>& outcome) {
  ByteBuffer text;
  ReplyWriter writer(text, client().version);
  outcome.ok() ? writer.ok() : writer.error("ERR " + outcome.error().message);
  complete(ticket, text.view());
}

void DataSession::invite(Args args) {
  const Result<Address> invitee = server_to_invite(node_.durable, args);
  if (!invitee) return error("ERR " + invitee.error().message);
  node_.invite(*invitee, guard_.wrap([this, ticket = defer()](const Result<void>& outcome) {
    complete_with(ticket, outcome);
  }));
}

void DataSession::answer_metrics(const ProcessSnapshot& process) {
  MetricsWriter metrics;
  write_process_metrics(metrics, process);
  write_store_metrics(metrics, process, !node_.options.backup_file.empty());
  metrics
      .family("ringhold_forwarded_commands_total", MetricsWriter::Kind::kCounter,
              "Commands that were forwarded to another server.")
      .sample(static_cast<double>(node_.forwarder.forwarded()));
  node_.info.write_replica_metrics(metrics);
  reply().verbatim(metrics.take());
}

void DataSession::answer_ready() {
  if (node_.topology.remembered() != nullptr) {
    error("NOTREADY the topology restored from the backup is not confirmed yet");
  } else if (node_.shard.placement().is_misplaced()) {
    error("NOTREADY this server does not take part in the cluster: " + node_.leadership().trouble);
  } else if (node_.ownership.count() == 0) {
    error("NOTREADY this server has no slots: no topology lists it");
  } else if (node_.is_durable() && node_.leadership().leader.empty()) {
    error("NOTREADY this replica's shard has no leader at the moment");
  } else {
    reply().simple("READY");
  }
}

// SAVE, BGSAVE [SCHEDULE] and LASTSAVE. Both kinds of saving go on beside everything else; SAVE answers at
// the end.
void DataSession::execute_backup(const CommandRow& row, Args args) {
  ShardBackups* backups = node_.shard.backups();
  if (backups == nullptr) return error("ERR this server makes no backups: start it with --backup FILE");
  if (row.id == CommandId::kLastsave) return reply().integer(backups->state().last_success_s);
  if (row.id == CommandId::kSave) {
    return backups->save(guard_.watch(), [this, ticket = defer()](const Result<void>& outcome) {
      complete_with(ticket, outcome);
    });
  }
  if (!node_.is_durable() &&
      (args.size() > 2 || (args.size() == 2 && !equals_ignore_case(args[1], "schedule"))))
    return error("ERR syntax error");
  backups->start() ? reply().simple("Background saving started")
                   : error("ERR Background save already in progress");
}

void DataSession::execute_cluster(const CommandRow& row, Args args) {
  const bool is_clustered = node_.topology.current() != nullptr;
  // CLUSTER STATUS is specific to Ringhold, so a client that sends it may not know Redis Cluster. The same
  // holds if there is no cluster.
  if (row.id != CommandId::kClusterStatus && is_clustered) mutable_client().knows_cluster = true;
  // A server that was restarted will be part of its cluster in a moment: a client that was told that there is
  // none would give up.
  if (!is_clustered && needs_topology(row) && awaits_topology()) return answer_no_topology();
  const auto answer = [this, asked = &row](Args words, ReplyWriter& writer) {
    ClusterCommandContext context = node_.info.cluster_context(*asked, words, writer);
    execute_cluster_command(context);
  };
  // These have no arguments.
  if (is_clustered && is_about_leaders(row))
    return answer_with_leaders([answer](ReplyWriter& writer) { answer({}, writer); });
  ReplyWriter writer = reply();
  answer(args, writer);
}

}  // namespace ringhold
