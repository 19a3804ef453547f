#include "proxy/admin_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "cluster/admin/cluster_metrics.h"
#include "cluster/admin/load_status.h"
#include "cluster/admin/member_commands.h"
#include "cluster/upstream/script_texts.h"
#include "cluster/upstream/upstream_metrics.h"
#include "common/base/text.h"
#include "common/process/metrics_text.h"
#include "common/process/shard_parameters.h"
#include "common/process/standalone.h"
#include "common/resp/error_kinds.h"
#include "proxy/worker.h"

namespace ringhold {

namespace {

std::vector<std::string_view> views(const std::vector<std::string>& strings) {
  return {strings.begin(), strings.end()};
}

// The state of collecting the statistics of all worker threads. It is passed from each worker to the next, so
// that every thread is woken only once.
struct ReportCollection {
  ServerNeeds needs;
  std::vector<Worker*> remaining;  // The workers that have not reported yet. The next worker is at the end.
  std::function<void(const WorkerReport&)> done;  // Called on the last worker's loop.
  std::optional<WorkerReport> merged;
};

void gather(const std::shared_ptr<ReportCollection>& gathering) {
  Worker& worker = *gathering->remaining.back();
  gathering->remaining.pop_back();
  worker.post([&worker, gathering] {
    WorkerReport report = worker.report(gathering->needs);
    if (gathering->merged) {
      gathering->merged->add(std::move(report));
    } else {
      gathering->merged = std::move(report);
    }
    if (!gathering->remaining.empty()) return gather(gathering);
    gathering->done(*gathering->merged);
    gathering->merged.reset();
    worker.host().gatherings().end();
  });
}

// METRICS is a special case, because it is not among the commands that proxies and data servers share.
ServerNeeds needs_of(const CommandRow& row) {
  return row.id == CommandId::kMetrics ? ServerNeeds{.stats = true} : server_command_needs(row);
}

// Returns true if the reply contains statistics of the cluster's keys. These must include every write
// acknowledged so far.
bool shows_keys(const CommandRow& row, std::span<const std::string_view> args) {
  if (row.id == CommandId::kInfo) return info_shows_keys(args.subspan(1));
  return row.id == CommandId::kClusterStatus || row.id == CommandId::kMemoryStats;
}

// Returns true if INFO explicitly asks for the section that shows the age of the newest backup.
bool shows_backup(const CommandRow& row, std::span<const std::string_view> args) {
  const auto is_ours = [](std::string_view section) { return equals_ignore_case(section, "ringhold"); };
  return row.id == CommandId::kInfo && std::any_of(args.begin(), args.end(), is_ours);
}

}  // namespace

void ProxyAdminCommands::execute(const CommandRow& row, Args args) {
  switch (row.id) {
    case CommandId::kClusterCountkeysinslot:
    case CommandId::kClusterGetkeysinslot: {
      const Result<Slot> slot = cluster_command_slot(row, args);
      if (!slot) return replies_.error(slot.error().message);
      return cluster_.submit_admin(row, args, *slot, replies_.defer());
    }
    case CommandId::kClusterStatus:
    case CommandId::kMemberList:
    case CommandId::kMetrics:
      return ask_for_status(defer_command(row, args));
    case CommandId::kBgsave:
    case CommandId::kLastsave:
    case CommandId::kSave:
      // Other programs match the error's text before the semicolon, so do not change that text.
      return replies_.error(fmt::format(
          "ERR '{}' is not available here; `ringhold backup DIR` backs up the cluster", row.name));
    case CommandId::kConfigSet:
      return configure(row, args);
    case CommandId::kEvents:
      return answer_events(row, args);
    case CommandId::kReady:
      return answer_ready(row, args);
    case CommandId::kMemberTransfer:
      return ask_shard_leader(row, args);
    case CommandId::kMemberAdd:
    case CommandId::kMemberRemove:
      if (const Shard* shard = find_target_shard(args))
        change(defer_command(row, args), {row.id, shard->name, {std::string(args.back())}});
      return;
    case CommandId::kClusterAdd:
    case CommandId::kClusterApply:
    case CommandId::kClusterBalance:
    case CommandId::kClusterDrain:
    case CommandId::kClusterForget:
    case CommandId::kClusterPause:
    case CommandId::kClusterPlan:
    case CommandId::kClusterRemove:
    case CommandId::kClusterResume:
    case CommandId::kClusterShow:
    case CommandId::kClusterUndrain: {
      const Result<ClusterChange> wanted = cluster_change_of(row, args);
      wanted.ok() ? change(defer_command(row, args), *wanted)
                  : replies_.error("ERR " + wanted.error().message);
      return;
    }
    default:
      break;
  }
  if (row.routing == Routing::kCluster) {
    ReplyWriter writer = replies_.write();
    ClusterCommandContext context = cluster_context(row, args, writer);
    execute_cluster_command(context);
  } else if (shows_keys(row, args) || shows_backup(row, args)) {
    ask_for_status(defer_command(row, args));
  } else {
    gather_and_answer(defer_command(row, args));
  }
}

void ProxyAdminCommands::answer_events(const CommandRow& row, Args args) {
  const Result<events::EventQuery> query = events::parse_event_query(args, client_);
  if (!query) return replies_.error(query.error().message);
  replies_.hold();  // Allow one request at a time, because the reply may be long.
  const auto answer_with = [this, deferred = defer_command(row, args)](const std::string& json) {
    ByteBuffer out;
    ReplyWriter(out, client_.version).bulk(json);
    answer(deferred, out.view());
    replies_.release();
  };
  worker_.host().post_events_request(worker_, *query, guard_.wrap(answer_with));
}

void ProxyAdminCommands::answer_ready(const CommandRow& row, Args args) {
  const std::optional<ReadyScope> scope = ready_scope_of(args);
  if (!scope) return replies_.error("ERR syntax error");
  if (worker_.host().is_stopping()) return replies_.error("NOTREADY this proxy is stopping");
  if (scope == ReadyScope::kCluster) return ask_for_status(defer_command(row, args));
  worker_.topology() != nullptr ? replies_.write().simple("READY")
                                : replies_.error("NOTREADY there is no topology yet");
}

ClusterCommandContext ProxyAdminCommands::cluster_context(const CommandRow& row, Args args,
                                                          ReplyWriter& writer) const {
  return {row, args, writer, worker_.topology().get(), true, worker_.host().facts().advertise};
}

// Returns the shard that MEMBER ... [SHARD] ADDRESS refers to. On an error, writes the error reply and
// returns null.
const Shard* ProxyAdminCommands::find_target_shard(Args args) {
  const TopologyPtr& topology = worker_.topology();
  const Shard* shard = nullptr;
  if (topology == nullptr) {
    replies_.error("CLUSTERDOWN no topology is known yet");
  } else if (args.size() > 4) {
    replies_.error("ERR syntax error: expected a shard and an address");
  } else if (args.size() == 4) {
    shard = topology->find_shard(args[2]);
    if (shard == nullptr) replies_.error(fmt::format("ERR no such shard: '{}'", args[2]));
  } else if (topology->shards.size() == 1) {
    shard = &topology->shards.front();
  } else {
    replies_.error("ERR the cluster has several shards: name one before the address");
  }
  return shard;
}

void ProxyAdminCommands::ask_shard_leader(const CommandRow& row, Args args) {
  const Shard* shard = find_target_shard(args);
  if (shard == nullptr) return;
  const std::optional<Slot> slot = worker_.topology()->first_slot(*shard);
  if (!slot) return replies_.error(fmt::format("ERR shard '{}' has no slots yet", shard->name));
  cluster_.submit_admin(row, args, slot, replies_.defer());
}

void ProxyAdminCommands::change(const DeferredCommand& deferred, const ClusterChange& change) {
  replies_.hold();
  const auto answer_with = [this, deferred](const Result<std::string>& outcome) {
    ByteBuffer out;
    ReplyWriter writer(out, client_.version);
    if (!outcome.ok()) {
      const std::string& why = outcome.error().message;
      writer.error(code_of_error(why) == kTryAgain ? why : "ERR " + why);
    } else {
      deferred.row.id == CommandId::kClusterPlan || deferred.row.id == CommandId::kClusterShow ||
              deferred.row.id == CommandId::kClusterBalance
          ? writer.bulk(*outcome)
          : writer.simple(escape_controls(*outcome));
    }
    answer(deferred, out.view());
    replies_.release();
  };
  worker_.host().post_change(worker_, change, guard_.wrap(answer_with));
}

void ProxyAdminCommands::answer(const DeferredCommand& deferred, std::string_view reply) {
  if (replies_.was_slow(deferred.ticket)) replies_.record_slow(deferred.ticket, views(deferred.args));
  replies_.complete(deferred.ticket, reply);
}

void ProxyAdminCommands::ask_for_status(const DeferredCommand& deferred) {
  replies_.hold();  // Allow one request at a time, because unauthenticated clients may send READY.
  const auto answer_with = [this, deferred](const ClusterStatus& status) {
    auto whole = std::make_shared<ClusterStatus>(status);
    whole->tenants = tenant_statuses(worker_.users(), worker_.topology().get(), status.shards,
                                     worker_.world().clock.turn_time());
    if (client_.login == Login::kHealthPort) hide_tenant_names(whole->tenants);
    whole->missing_users = still_left_out(status.shards, worker_.users().users());
    answer_status({deferred.row, deferred.args, deferred.ticket, std::move(whole)});
    replies_.release();
  };
  worker_.host().post_status_request(worker_, shows_keys(deferred.row, views(deferred.args)),
                                     guard_.wrap(answer_with));
}

void ProxyAdminCommands::answer_status(const DeferredCommand& deferred) {
  if (deferred.row.id == CommandId::kMetrics || deferred.row.id == CommandId::kInfo ||
      deferred.row.id == CommandId::kMemoryStats)
    return gather_and_answer(deferred);
  ByteBuffer out;
  ReplyWriter writer(out, client_.version);
  if (deferred.row.id == CommandId::kReady) {
    const Result<void> ready = check_ready(*deferred.status);
    ready ? writer.simple("READY") : writer.error("NOTREADY " + ready.error().message);
  } else if (deferred.row.id == CommandId::kMemberList) {
    write_member_list(writer, *deferred.status, views(deferred.args));
  } else if (deferred.args.size() == 3 && equals_ignore_case(deferred.args[2], "history")) {
    writer.bulk(worker_.host().history().json(worker_.world().clock.turn_time()));
  } else {
    const auto arg_views = views(deferred.args);
    ClusterCommandContext context = cluster_context(deferred.row, arg_views, writer);
    context.status = [this, &deferred] { return with_failovers(*deferred.status); };
    execute_cluster_command(context);
  }
  answer(deferred, out.view());
}

// Adds the failovers that this worker has seen.
ClusterStatus ProxyAdminCommands::with_failovers(ClusterStatus status) const {
  const auto shards = worker_.report({}).upstream.shards;
  for (ShardStatus& shard : status.shards) {
    const auto stats = shards.find(shard.name);
    if (stats == shards.end() || stats->second.failovers.count == 0) continue;
    const auto ago = worker_.world().clock.turn_time() - stats->second.failovers.last_at;
    const auto ms = [](auto time) {
      return std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
    };
    shard.last_failover = {ms(ago), ms(stats->second.failovers.last_took)};
  }
  return status;
}

void ProxyAdminCommands::gather_and_answer(const DeferredCommand& deferred) {
  const ServerNeeds needs = needs_of(deferred.row);
  if (needs.none()) return answer_from_worker_reports(deferred, worker_.report(needs));
  replies_.hold();  // The command's changes must take effect before this client's next command.
  std::vector<Worker*> workers = {&worker_};
  for (const auto& worker : worker_.host().workers()) {
    if (worker.get() != &worker_) workers.push_back(worker.get());
  }
  const auto answer_with = guard_.wrap([this, deferred](const WorkerReport& merged) {
    answer_from_worker_reports(deferred, merged);
    replies_.release();
  });
  auto gathering = std::make_shared<ReportCollection>(
      ReportCollection{needs, std::move(workers), answer_with, std::nullopt});
  worker_.host().gatherings().add([gathering = std::move(gathering)] { gather(gathering); });
}

void ProxyAdminCommands::answer_from_worker_reports(const DeferredCommand& deferred,
                                                    const WorkerReport& workers) {
  ClusterFigures cluster;
  cluster.enabled = !sees_standalone(client_);
  cluster.is_whole = true;
  if (const TopologyPtr& topology = worker_.topology(); topology != nullptr) {
    cluster.cluster_id = topology->cluster.hex();
    cluster.generation = topology->version.generation;
    cluster.epoch = topology->version.epoch.value;
    cluster.shards = topology->shards.size();
  }
  const RouterFigures& router = workers.upstream.totals;
  std::vector<std::pair<std::string, std::string>> extra = {
      {"upstream_requests", std::to_string(router.requests)},
      {"upstream_retries", std::to_string(router.retries)},
      {"upstream_deadlines_passed", std::to_string(router.expired)},
      {"upstream_uncertain_writes", std::to_string(router.uncertain)},
      {"elements_in_doubt", std::to_string(router.lost_elements)},
      {"proxy_memory_rss", std::to_string(worker_.options().probe->usage().resident_bytes)}};
  if (const auto& one_redis = worker_.options().one_redis)
    extra.emplace_back("one_redis_port", std::to_string(one_redis->port));
  if (deferred.status != nullptr) {
    const std::vector<ShardStatus>& shards = deferred.status->shards;
    const auto has_job = [](const ShardStatus& shard) { return !shard.jobs.empty(); };
    add_archive_info(extra, archive_of(shards), std::any_of(shards.begin(), shards.end(), has_job));
  }
  worker_.host().wait_watch().add_info(extra);
  StoreFigures store = worker_.host().cluster_figures();  // The proxy has no keys of its own.
  const ScriptTexts::Figures scripts = worker_.host().scripts().figures(client_.tenant_id);
  store.scripts = scripts.count;
  store.script_bytes = scripts.bytes;
  ProcessFacts facts = worker_.host().facts();
  if (sees_standalone(client_)) facts.addr.port = facts.advertise.port = client_.local_address.port;
  const Clock& clock = worker_.world().clock;
  ProcessSnapshot process{facts,
                          workers.own,
                          store,
                          cluster,
                          *worker_.options().probe,
                          clock.wall_ms(),
                          clock.turn_time(),
                          extra,
                          /*backup=*/{},
                          worker_.replication_at(client_.local_address),
                          client_.first_database};
  // The commands of one turn must not all get the same time.
  process.microseconds = clock.wall_microseconds() + (clock.now() - clock.turn_time()).count();
  ByteBuffer out;
  ReplyWriter writer(out, client_.version);
  if (deferred.row.id == CommandId::kMetrics) {
    MetricsWriter metrics;
    write_process_metrics(metrics, process);
    worker_.host().wait_watch().write_metrics(metrics);
    write_upstream_metrics(metrics, workers.upstream);
    write_cluster_metrics(metrics, *deferred.status);
    writer.verbatim(metrics.take());
    return answer(deferred, out.view());
  }
  const auto arg_views = views(deferred.args);
  ServerCommandContext context{deferred.row, arg_views,        writer,         client_,
                               process,      worker_.config(), worker_.users()};
  execute_server_command(context);
  if (context.effects.reset_stats) worker_.host().reset_cluster_figures();
  const auto effects = std::make_shared<const ServerEffects>(context.effects);  // Every worker reads this.
  for (const auto& worker : worker_.host().workers()) {
    if (worker.get() == &worker_) {
      worker->apply(*effects);
    } else {
      worker->post([&worker = *worker, effects] { worker.apply(*effects); });
    }
  }
  if (configure_leader_zones(deferred, context.effects.config_changes)) return;
  if (!configure_leaders(deferred)) answer(deferred, out.view());
}

// The parameters of this process change only after those of the cluster, so that a refusal changes nothing.
void ProxyAdminCommands::configure(const CommandRow& row, Args args) {
  const SettingValues values = shard_settings_in(worker_.config(), args.subspan(2));
  if (values.empty()) return gather_and_answer(defer_command(row, args));
  replies_.hold();
  const auto go_on = [this, deferred = defer_command(row, args), values](const SettingsOutcome& outcome) {
    if (outcome.error.empty()) {
      gather_and_answer(deferred);
    } else if (outcome.needs_upgrade && are_safe_at_single_servers(values)) {
      gather_and_answer({deferred.row, deferred.args, deferred.ticket, nullptr, values});
    } else {
      answer(deferred, fmt::format("-{}\r\n", escape_controls(outcome.error)));
    }
    replies_.release();
  };
  worker_.host().post_settings_change(worker_, values, guard_.wrap(go_on));
}

// Sends a CONFIG SET of leader-zones to all replicas, and then calls configure_leaders(). Returns false, and does nothing, if leader-zones is not among the changes.
bool ProxyAdminCommands::configure_leader_zones(const DeferredCommand& deferred,
                                                const std::vector<ConfigPair>& changes) {
  const auto zones = std::ranges::find_if(changes, [](const ConfigPair& change) {
    return equals_ignore_case(change.first, LeaderZones::kParameter);
  });
  if (zones == changes.end()) return false;
  replies_.hold();
  const auto go_on = [this, deferred](const Result<std::string>& outcome) {
    if (!outcome || !configure_leaders(deferred)) {
      ByteBuffer out;
      ReplyWriter writer(out, client_.version);
      outcome ? writer.ok() : writer.error("ERR " + outcome.error().message);
      answer(deferred, out.view());
    }
    replies_.release();
  };
  worker_.host().post_change(worker_, {CommandId::kConfigSet, {}, {}, zones->second}, guard_.wrap(go_on));
  return true;
}

// Sends DeferredCommand::for_leaders to the leaders, whose answer becomes the reply. Returns false if it is
// empty.
bool ProxyAdminCommands::configure_leaders(const DeferredCommand& deferred) {
  if (deferred.for_leaders.empty()) return false;
  worker_.settings().record(deferred.for_leaders);
  for (const auto& worker : worker_.host().workers()) {
    if (worker.get() != &worker_)
      worker->post([&worker = *worker, values = deferred.for_leaders] { worker.settings().record(values); });
  }
  const CommandRow& row = command_row(CommandId::kSetParameters);
  std::vector<std::string> words = {std::string(row.name)};
  for (const auto& [name, value] : deferred.for_leaders) words.insert(words.end(), {name, value});
  cluster_.submit_admin(row, views(words), std::nullopt, deferred.ticket);
  return true;
}

}  // namespace ringhold
