#include "dataserver/session/admin_commands.h"

#include "cluster/admin/cluster_commands.h"
#include "cluster/admin/cluster_metrics.h"
#include "cluster/admin/member_commands.h"
#include "cluster/admin/tenant_status.h"
#include "cluster/events/event_reply.h"
#include "common/base/text.h"
#include "common/process/metrics_text.h"
#include "common/process/shard_parameters.h"
#include "dataserver/membership/member_commands.h"
#include "dataserver/session/server_settings.h"

namespace ringhold {

namespace {

// Defers the reply. The returned function completes it with OK or the error.
std::function<void(const Result<void>&)> defer_outcome(const AdminCommands::Request& request) {
  ReplyStream& replies = request.replies;
  return request.guard.wrap([&replies, ticket = replies.defer()](const Result<void>& outcome) {
    replies.complete_with(ticket, [&outcome](ReplyWriter& writer) {
      outcome.ok() ? writer.ok() : writer.error("ERR " + outcome.error().message);
    });
  });
}

}  // namespace

void AdminCommands::execute(const Request& request) {
  const CommandId id = request.row.id;
  if (id == CommandId::kArchiveTopology && request.args.size() == 3 &&
      equals_ignore_case(request.args[2], "users"))
    return request.replies.write().bulk(process_.users.users().encode());
  if (request.row.routing == Routing::kCluster) return execute_cluster(request);
  if (request.row.routing == Routing::kMember) return execute_member(request);
  if (id == CommandId::kEvents) return answer_events(request);
  if (id == CommandId::kReady) return answer_ready(request);
  if (id == CommandId::kSave || id == CommandId::kBgsave || id == CommandId::kLastsave)
    return execute_backup(request);
  id == CommandId::kConfigSet ? configure(request) : execute_about_process(request);
}

// The parameters of this process change only after those of the cluster, so that a refusal changes nothing.
void AdminCommands::configure(const Request& request) {
  const Args pairs = request.args.subspan(2);
  const SettingValues values = shard_settings_in(process_.config, pairs);
  if (values.empty()) return execute_about_process(request);
  ServerEffects effects;
  for (std::size_t i = 0; i < pairs.size(); i += 2)
    effects.config_changes.emplace_back(pairs[i], pairs[i + 1]);
  ReplyStream& replies = request.replies;
  replies.hold();
  const auto answer = request.guard.wrap([&replies, ticket = replies.defer()](const std::string& error) {
    replies.complete_with(ticket,
                          [&error](ReplyWriter& out) { error.empty() ? out.ok() : out.error(error); });
    replies.release();
  });
  process_.settings->change(values, [this, effects, answer](const SettingsOutcome& outcome) {
    if (outcome.error.empty() && process_.config.set(effects.config_changes)) host_.apply(effects);
    answer(escape_controls(outcome.error));
  });
}

void AdminCommands::execute_about_process(const Request& request) {
  const CommandRow& row = request.row;
  const bool is_metrics = row.id == CommandId::kMetrics;
  const ServerNeeds needs =
      is_metrics ? ServerNeeds{.stats = true, .shard = true} : server_command_needs(row, request.args);
  const WorkerSnapshot workers = host_.snapshot(needs);
  const ServerInfo::Snapshot info = info_.snapshot(needs);
  ProcessSnapshot process{
      process_.facts,     workers,         info.store,
      info.cluster,       *options_.probe, row.id == CommandId::kTime ? shard_.log_time() : clock_.wall_ms(),
      clock_.turn_time(), info.extra,      info.backup,
      info.replication};
  process.microseconds =
      row.id == CommandId::kTime ? shard_.microseconds().read(process.wall_ms) : clock_.wall_microseconds();
  ReplyWriter writer = request.replies.write();
  if (is_metrics) return writer.verbatim(metrics(process, request.client));
  ServerCommandContext context{row,     request.args,    writer,        request.client,
                               process, process_.config, process_.users};
  execute_server_command(context);
  host_.apply(context.effects);
}

std::string AdminCommands::metrics(const ProcessSnapshot& process, const ClientState& client) const {
  MetricsWriter out;
  write_process_metrics(out, process);
  process_.waits.write_metrics(out);
  write_store_metrics(out, process, !options_.backup_file.empty());
  out.family("ringhold_forwarded_commands_total", MetricsWriter::Kind::kCounter,
             "Commands that were forwarded to another server.")
      .sample(static_cast<double>(forwarder_.forwarded()));
  info_.write_replica_metrics(out);
  std::vector<TenantStatus> tenants =
      tenant_statuses(process_.users, placement_.topology().current().get(), {}, clock_.turn_time());
  if (client.login == Login::kHealthPort) hide_tenant_names(tenants);
  write_tenant_use_metrics(out, tenants);
  return out.take();
}

void AdminCommands::answer_events(const Request& request) const {
  const Result<events::EventQuery> query = events::parse_event_query(request.args, request.client);
  if (!query) return request.replies.error(query.error().message);
  const events::EventSet none;
  const events::EventSet& set = process_.events != nullptr ? process_.events->log().set() : none;
  request.replies.write().bulk(events::events_json(set, *query, clock_.wall_ms()));
}

void AdminCommands::answer_ready(const Request& request) const {
  ReplyStream& replies = request.replies;
  const std::optional<ReadyScope> scope = ready_scope_of(request.args);
  if (!scope) {
    replies.error("ERR syntax error");
  } else if (shard_.has_lost_directory()) {
    replies.error("NOTREADY the data directory of this server was deleted");
  } else if (placement_.topology().remembered() != nullptr) {
    replies.error("NOTREADY the topology restored from the backup is not confirmed yet");
  } else if (placement_.is_misplaced()) {
    replies.error("NOTREADY this server does not take part in the cluster: " + shard_.leadership().trouble);
  } else if (scope == ReadyScope::kSelf) {
    const std::string why = host_.why_not_caught_up();
    why.empty() ? replies.write().simple("READY") : replies.error("NOTREADY " + why);
  } else if (placement_.ownership().count() == 0) {
    replies.error("NOTREADY this server has no slots: no topology lists it");
  } else if (durable_ != nullptr && shard_.leadership().leader.empty()) {
    replies.error("NOTREADY this replica's shard has no leader at the moment");
  } else {
    replies.write().simple("READY");
  }
}

// Executes SAVE, BGSAVE [SCHEDULE] and LASTSAVE. SAVE also writes the file in the background, but replies
// only when the file is complete.
void AdminCommands::execute_backup(const Request& request) {
  const CommandId id = request.row.id;
  const Args args = request.args;
  ReplyStream& replies = request.replies;
  ShardBackups* backups = shard_.backups();
  if (backups == nullptr)
    return replies.error(
        "ERR this server makes no backups: start it without --no-backup, or with --backup FILE");
  if (id == CommandId::kLastsave) return replies.write().integer(backups->state().last_success_s);
  if (id == CommandId::kSave) {
    // Pause the client, so that its later writes do not get into the file.
    replies.hold();
    return backups->save(request.guard.watch(),
                         [&replies, answer = defer_outcome(request)](const Result<void>& outcome) {
                           answer(outcome);
                           replies.release();
                         });
  }
  if (args.size() > 2 || (args.size() == 2 && !equals_ignore_case(args[1], "schedule")))
    return replies.error("ERR syntax error");
  backups->start() ? replies.write().simple("Background saving started")
                   : replies.error("ERR Background save already in progress");
}

void AdminCommands::execute_member(const Request& request) {
  const CommandRow& row = request.row;
  if (row.id == CommandId::kMemberAdd) {
    const Result<Address> invitee = server_to_invite(durable_, request.args);
    if (!invitee) return request.replies.error("ERR " + invitee.error().message);
    return host_.invite(*invitee, defer_outcome(request));
  }
  if (row.id == CommandId::kMemberTransfer && shard_.follows() && forwarder_.can_forward()) {
    // Only the leader can transfer the leadership, so forward the command.
    const Shard* own = forwarder_.own_shard();
    const auto slot = own == nullptr ? std::nullopt : forwarder_.router().topology()->first_slot(*own);
    if (!slot) return request.cluster.answer_no_leader();
    return request.cluster.submit_admin(row, request.args, slot, request.replies.defer());
  }
  ReplyWriter writer = request.replies.write();
  if (row.id == CommandId::kMemberList)
    return write_member_list(writer, info_.cluster_status(), request.args);
  execute_member_command(durable_, row, request.args, writer);
}

void AdminCommands::execute_cluster(const Request& request) {
  const CommandRow& row = request.row;
  const bool is_clustered = placement_.topology().current() != nullptr;
  // A client that sends a CLUSTER command to a cluster is assumed to understand -MOVED. Two commands are
  // specific to Ringhold, so they do not show that the client knows Redis Cluster.
  const bool is_own = row.id == CommandId::kClusterStatus || row.id == CommandId::kArchiveTopology;
  if (!is_own && is_clustered) request.client.knows_cluster = true;
  // A restarted server receives its topology in a moment. Ask the client to retry, because the client would
  // give up if it were told that there is no cluster.
  if (!is_clustered && needs_topology(row) && request.cluster.awaits_topology())
    return request.cluster.answer_no_topology();
  const auto answer = [this, &row](Args words, ReplyWriter& writer) {
    ClusterCommandContext context = info_.cluster_context(row, words, writer);
    execute_cluster_command(context);
  };
  if (is_clustered && is_about_leaders(row)) forwarder_.announce_cluster_host(request.client.address.host);
  // The commands that list the leaders take no arguments, so the delayed answer needs no copy of them.
  if (is_clustered && is_about_leaders(row))
    return request.cluster.answer_with_leaders([answer](ReplyWriter& writer) { answer({}, writer); });
  ReplyWriter writer = request.replies.write();
  answer(request.args, writer);
}

}  // namespace ringhold
