#include "proxy/proxy_session.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "cluster/admin/cluster_commands.h"
#include "cluster/admin/cluster_metrics.h"
#include "cluster/admin/member_commands.h"
#include "cluster/upstream/script_texts.h"
#include "cluster/upstream/upstream_metrics.h"
#include "common/base/text.h"
#include "common/command/lookup_error.h"
#include "common/command/script_names.h"
#include "common/command/wait_time.h"
#include "common/process/metrics_text.h"
#include "common/process/standalone.h"
#include "common/wire/codec.h"
#include "proxy/worker.h"

namespace ringhold {

namespace {

std::vector<std::string_view> views(const std::vector<std::string>& strings) {
  return {strings.begin(), strings.end()};
}

// Merges the reports of all workers by going from each to the next, which wakes every thread once.
struct Gathering {
  ServerNeeds needs;
  std::vector<Worker*> remaining;                 // the next one is at the end
  std::function<void(const WorkerReport&)> done;  // called on the loop of the last one
  std::optional<WorkerReport> merged;
};

void gather(const std::shared_ptr<Gathering>& gathering) {
  Worker& worker = *gathering->remaining.back();
  gathering->remaining.pop_back();
  worker.post([&worker, gathering] {
    WorkerReport report = worker.report(gathering->needs);
    if (gathering->merged) {
      gathering->merged->add(std::move(report));
    } else {
      gathering->merged = std::move(report);
    }
    gathering->remaining.empty() ? gathering->done(*gathering->merged) : gather(gathering);
  });
}

// METRICS has no row among the commands that both kinds of process answer alike.
ServerNeeds needs_of(const CommandRow& row) {
  return row.id == CommandId::kMetrics ? ServerNeeds{.stats = true} : server_command_needs(row);
}

// Whether the reply has figures of the cluster's keys, which must include every write acknowledged so far.
bool shows_keys(const CommandRow& row, std::span<const std::string_view> args) {
  if (row.id == CommandId::kInfo) return info_shows_keys(args.subspan(1));
  return row.id == CommandId::kClusterStatus || row.id == CommandId::kMemoryStats;
}

// As runs_scripts() says of its row, without a look-up for every reply. `arguments`: see ReplySink.
bool has_run_scripts(std::string_view arguments) {
  WireReader in(arguments);
  in.varint();
  const std::string_view name = in.bytes();
  return name.starts_with("call_script") || name == "transact_scripts";
}

// The text of a SCRIPT LOAD that has succeeded.
std::optional<std::string_view> loaded_script(std::string_view reply, std::string_view arguments) {
  if (!reply.starts_with("$40\r\n")) [[likely]]
    return std::nullopt;
  WireReader in(arguments);
  if (in.varint() != 3 || !equals_ignore_case(in.bytes(), "script") ||
      !equals_ignore_case(in.bytes(), "load"))
    return std::nullopt;
  return in.bytes();
}

}  // namespace

ProxySession::ProxySession(std::uint64_t id, const Address& local, std::unique_ptr<Stream> stream,
                           const SessionEnvironment& environment, Worker& worker)
    : RespSession(id, local, std::move(stream), environment),
      worker_(worker),
      channel_(std::make_unique<ClientPipeline>(worker.router(), id)) {}

void ProxySession::wait_for_copies(Args args) {
  const auto wanted = copies_wanted(args);
  if (!wanted) return error(wanted.error().message);
  const Ticket ticket = defer();
  const auto answer = [this, ticket](std::uint64_t copies) {
    // It is on the stack.
    world().scheduler.destroy_later(std::move(copies_));
    complete(ticket, fmt::format(":{}\r\n", copies));
  };
  copies_ = std::make_unique<WaitCommand>(worker_.router(), client().id, answer);
  copies_->start(*wanted);
}

void ProxySession::leave_wait(const std::function<void()>& done) {
  if (copies_ != nullptr) return done();
  worker_.abandoned_waits().take(std::move(channel_), client().database, done);
}

void ProxySession::on_gone() {
  copies_.reset();
  listening_.reset();
  worker_.abandoned_waits().take(std::move(channel_), client().database);
}

void ProxySession::listen(std::uint64_t id, ChannelKind kind, std::string_view name) {
  SubscriptionHandler& handler = *this;
  if (listening_ == nullptr)
    listening_ = std::make_unique<RemoteSubscriptions>(worker_.router(), client().id, handler);
  listening_->begin(id, kind, name);
}

// All keys of a whole database are on one shard: while that refuses them, its clients are told what it would
// say.
bool ProxySession::awaits_script() const {
  return client().database.is_whole() && worker_.router().refusals(client().database).keys;
}

std::string_view ProxySession::why_not_queued(const CommandRow& row, Args /*args*/) {
  if (!client().database.is_whole()) return {};
  const Refusals refused = worker_.router().refusals(client().database);
  const bool needs_keys = row.is_for_shards();
  if (refused.keys && (needs_keys || row.id == CommandId::kPing)) return kBusy;
  return refused.data && row.has(kDenyOom) ? kOutOfMemory : std::string_view();
}

void ProxySession::execute(const CommandRow& row, Args args) {
  if (row.id == CommandId::kPing) return error(kBusy);
  if (row.id == CommandId::kWait) return wait_for_copies(args);
  if (row.is_for_process()) {
    execute_about_proxy(row, args);
    return;
  }
  if (runs_scripts(row) || row.id == CommandId::kScriptLoad || row.id == CommandId::kScriptFlush)
    note_scripts(row, args);
  const Ticket ticket = defer();
  channel_->submit({row, args, client().version, client().role, client().stamp, client().database_of(row)},
                   *this, ticket);
}

// See ScriptTexts. Before the shard has answered: what the client has sent behind it may name them already.
void ProxySession::note_scripts(const CommandRow& row, Args args) {
  ScriptTexts& scripts = worker_.host().scripts();
  if (row.id == CommandId::kScriptLoad) return scripts.remember(args[2]);
  if (row.id == CommandId::kScriptFlush)
    return is_flush_option(args.subspan(2)) ? scripts.forget_all() : void();
  for_each_script_text(row, args, [&scripts](std::string_view text) { scripts.remember(text); });
}

// Its shard does not know them either, or a transaction has come to nothing.
void ProxySession::forget_unused_scripts(std::string_view reply, std::string_view arguments) {
  const bool is_refused = reply.starts_with("-ERR Error compiling") ||
                          (reply.starts_with('-') && reply.find("script shebang") != std::string_view::npos);
  const bool is_nothing = reply == "*-1\r\n" || reply == "_\r\n";
  if (!is_refused && !is_nothing) return;
  const std::vector<std::string_view> args = sink_arguments(arguments);
  const CommandRow& row = *find_command(args).row;
  if (is_nothing && row.id != CommandId::kTransactScripts) return;
  ScriptTexts& scripts = worker_.host().scripts();
  for_each_script_text(row, args, [&scripts](std::string_view text) { scripts.forget(text); });
}

void ProxySession::on_reply(std::uint64_t tag, std::string_view reply, std::string_view arguments) {
  if (was_slow(tag)) record_slow(tag, sink_arguments(arguments));
  if (has_run_scripts(arguments)) forget_unused_scripts(reply, arguments);
  if (const auto text = loaded_script(reply, arguments)) worker_.host().scripts().keep_loaded(*text);
  complete(tag, reply);
}

void ProxySession::execute_about_proxy(const CommandRow& row, Args args) {
  if (is_refused_as_standalone(client(), row)) return error(kClusterDisabled);
  switch (row.id) {
    case CommandId::kShutdown:
      shut_down(args, [&host = worker_.host()] { host.post_shutdown_request(); });
      return;
    case CommandId::kDebugSleep:
      sleep(args);
      return;
    case CommandId::kClusterCountkeysinslot:
    case CommandId::kClusterGetkeysinslot:
      ask_slot_owner(row, args);
      return;
    case CommandId::kClusterStatus:
    case CommandId::kMemberList:
    case CommandId::kMetrics:
    case CommandId::kReady:
      ask_for_status(question(row, args));
      return;
    case CommandId::kMemberTransfer:
      ask_shard(row, args);
      return;
    case CommandId::kMemberAdd:
    case CommandId::kMemberRemove:
      if (const Shard* shard = shard_meant(args))
        change(question(row, args), {row.id, shard->name, {std::string(args.back())}});
      return;
    case CommandId::kClusterAdd:
    case CommandId::kClusterApply:
    case CommandId::kClusterForget:
    case CommandId::kClusterPause:
    case CommandId::kClusterPlan:
    case CommandId::kClusterRemove:
    case CommandId::kClusterResume: {
      const Result<ClusterChange> wanted = cluster_change_of(row, args);
      wanted.ok() ? change(question(row, args), *wanted) : error("ERR " + wanted.error().message);
      return;
    }
    default:
      break;
  }
  if (row.routing == Routing::kCluster) {
    execute_cluster(row, args);
  } else if (shows_keys(row, args)) {
    ask_for_status(question(row, args));
  } else {
    gather_and_answer(question(row, args));
  }
}

void ProxySession::execute_cluster(const CommandRow& row, Args args) {
  ReplyWriter writer = reply();
  ClusterCommandContext context{
      row, args, writer, worker_.topology().get(), true, worker_.host().facts().advertise};
  execute_cluster_command(context);
}

void ProxySession::ask_slot_owner(const CommandRow& row, Args args) {
  const Result<Slot> slot = cluster_command_slot(row, args);
  if (!slot) {
    error(slot.error().message);
    return;
  }
  const Ticket ticket = defer();
  channel_->submit_to_slot({row, args, client().version, client().role}, *slot, *this, ticket);
}

// Of MEMBER ... [SHARD] ADDRESS; null: the client has been told what is wrong.
const Shard* ProxySession::shard_meant(Args args) {
  const TopologyPtr& topology = worker_.topology();
  const Shard* shard = nullptr;
  if (topology == nullptr) {
    error("CLUSTERDOWN no topology is known yet");
  } else if (args.size() > 4) {
    error("ERR syntax error: expected a shard and an address");
  } else if (args.size() == 4) {
    shard = topology->find_shard(args[2]);
    if (shard == nullptr) error(fmt::format("ERR no such shard: '{}'", args[2]));
  } else if (topology->shards.size() == 1) {
    shard = &topology->shards.front();
  } else {
    error("ERR the cluster has several shards: name one before the address");
  }
  return shard;
}

// What its leader has to do.
void ProxySession::ask_shard(const CommandRow& row, Args args) {
  const Shard* shard = shard_meant(args);
  if (shard == nullptr) return;
  const std::optional<Slot> slot = worker_.topology()->first_slot(*shard);
  if (!slot) return error(fmt::format("ERR shard '{}' has no slots yet", shard->name));
  const Ticket ticket = defer();
  channel_->submit_to_slot({row, args, client().version, client().role}, *slot, *this, ticket);
}

void ProxySession::change(const Question& asked, const ClusterChange& change) {
  hold();
  worker_.host().post_change(
      worker_, change, [&worker = worker_, asked, id = client().id](const Result<std::string>& outcome) {
        ProxySession* session = worker.find_session(id);
        if (session == nullptr) return;
        ByteBuffer out;
        ReplyWriter writer(out, session->client().version);
        if (!outcome.ok()) {
          writer.error("ERR " + outcome.error().message);
        } else {
          asked.row.id == CommandId::kClusterPlan ? writer.bulk(*outcome) : writer.ok();
        }
        session->answer(asked, out.view());
        session->release();
      });
}

ProxySession::Question ProxySession::question(const CommandRow& row, Args args) {
  return {row, {args.begin(), args.end()}, defer(), nullptr};
}

void ProxySession::answer(const Question& question, std::string_view reply) {
  if (was_slow(question.ticket)) record_slow(question.ticket, views(question.args));
  complete(question.ticket, reply);
}

void ProxySession::ask_for_status(const Question& asked) {
  hold();  // unauthenticated clients may ask READY: one such request of a client at a time
  worker_.host().post_status_request(
      worker_, shows_keys(asked.row, views(asked.args)),
      [&worker = worker_, asked, id = client().id](const ClusterStatus& status) {
        ProxySession* session = worker.find_session(id);
        if (session == nullptr) return;
        const auto shared =
            std::make_shared<const ClusterStatus>(status);  // by the workers that are asked next
        session->answer_status({asked.row, asked.args, asked.ticket, shared});
        session->release();
      });
}

void ProxySession::answer_status(const Question& asked) {
  if (asked.row.id == CommandId::kMetrics || asked.row.id == CommandId::kInfo ||
      asked.row.id == CommandId::kMemoryStats) {
    gather_and_answer(asked);
    return;
  }
  ByteBuffer out;
  ReplyWriter writer(out, client().version);
  if (asked.row.id == CommandId::kReady) {
    const Result<void> ready = check_ready(*asked.status);
    ready ? writer.simple("READY") : writer.error("NOTREADY " + ready.error().message);
  } else if (asked.row.id == CommandId::kMemberList) {
    write_member_list(writer, *asked.status, views(asked.args));
  } else {
    const auto arg_views = views(asked.args);
    ClusterCommandContext context{
        asked.row, arg_views, writer, worker_.topology().get(), true, worker_.host().facts().advertise};
    context.status = [this, &asked] { return with_failovers(*asked.status); };
    execute_cluster_command(context);
  }
  answer(asked, out.view());
}

// As this worker has felt them.
ClusterStatus ProxySession::with_failovers(ClusterStatus status) const {
  const auto shards = worker_.report({}).upstream.shards;
  for (ShardStatus& shard : status.shards) {
    const auto figures = shards.find(shard.name);
    if (figures == shards.end() || figures->second.failovers.count == 0) continue;
    const auto ago = world().clock.turn_time() - figures->second.failovers.last_at;
    const auto ms = [](auto time) {
      return std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
    };
    shard.last_failover = {ms(ago), ms(figures->second.failovers.last_took)};
  }
  return status;
}

void ProxySession::gather_and_answer(const Question& asked) {
  const ServerNeeds needs = needs_of(asked.row);
  if (needs.none()) {
    answer_about_process(asked, worker_.report(needs));
    return;
  }
  hold();  // what the command changes is in force before this client's next command
  std::vector<Worker*> workers = {&worker_};
  for (const auto& worker : worker_.host().workers()) {
    if (worker.get() != &worker_) workers.push_back(worker.get());
  }
  const auto answer_with = [&worker = worker_, asked, id = client().id](const WorkerReport& merged) {
    ProxySession* session = worker.find_session(id);
    if (session == nullptr) return;
    session->answer_about_process(asked, merged);
    session->release();
  };
  gather(std::make_shared<Gathering>(Gathering{needs, std::move(workers), answer_with, std::nullopt}));
}

void ProxySession::answer_about_process(const Question& asked, const WorkerReport& workers) {
  ClusterFigures cluster;
  cluster.enabled = !sees_standalone(client());
  cluster.is_whole = true;
  if (const TopologyPtr& topology = worker_.topology(); topology != nullptr) {
    cluster.cluster_id = topology->cluster.hex();
    cluster.generation = topology->version.generation;
    cluster.epoch = topology->version.epoch.value;
    cluster.shards = topology->shards.size();
  }
  const RouterFigures& router = workers.upstream.totals;
  const std::vector<std::pair<std::string, std::string>> extra = {
      {"upstream_requests", std::to_string(router.requests)},
      {"upstream_retries", std::to_string(router.retries)},
      {"upstream_deadlines_passed", std::to_string(router.expired)},
      {"upstream_uncertain_writes", std::to_string(router.uncertain)},
      {"proxy_memory_rss", std::to_string(worker_.options().probe->usage().resident_bytes)}};
  StoreFigures store = worker_.host().cluster_figures();  // the proxy has no keys of its own
  const ScriptTexts::Figures scripts = worker_.host().scripts().figures();
  store.scripts = scripts.count;
  store.script_bytes = scripts.bytes;
  ProcessFacts facts = worker_.host().facts();
  if (sees_standalone(client())) facts.addr.port = facts.advertise.port = client().local_address.port;
  const ProcessSnapshot process{facts,
                                workers.own,
                                store,
                                cluster,
                                *worker_.options().probe,
                                world().clock.wall_ms(),
                                world().clock.turn_time(),
                                extra,
                                /*backup=*/{},
                                /*replication=*/{},
                                client().first_database};
  ByteBuffer out;
  ReplyWriter writer(out, client().version);
  if (asked.row.id == CommandId::kMetrics) {
    write_metrics(writer, process, asked, workers.upstream);
    answer(asked, out.view());
    return;
  }
  const auto arg_views = views(asked.args);
  ServerCommandContext context{
      asked.row, arg_views, writer, mutable_client(), process, worker_.config(), environment().authenticator};
  execute_server_command(context);
  if (context.effects.reset_stats) worker_.host().reset_cluster_figures();
  const auto effects = std::make_shared<const ServerEffects>(context.effects);  // read by every worker
  for (const auto& worker : worker_.host().workers()) {
    if (worker.get() == &worker_) {
      worker->apply(*effects);
    } else {
      worker->post([&worker = *worker, effects] { worker.apply(*effects); });
    }
  }
  if (!tell_shards(asked, context.effects.config_changes)) answer(asked, out.view());
}

// Of CONFIG SET: whether it concerns the data servers, who answer then.
bool ProxySession::tell_shards(const Question& asked, const std::vector<ConfigPair>& changes) {
  const CommandRow& row = command_row(CommandId::kSetParameters);
  const std::size_t shards = worker_.topology() == nullptr ? 1 : worker_.topology()->shards.size();
  std::vector<std::string> words = {std::string(row.name)};
  for (const auto& [name, value] : changes) {
    if (auto part = worker_.config().for_shards(name, value, shards))
      words.insert(words.end(), {name, *part});
  }
  if (words.size() == 1) return false;
  channel_->submit({row, views(words), client().version, client().role}, *this, asked.ticket);
  return true;
}

void ProxySession::write_metrics(ReplyWriter& writer, const ProcessSnapshot& process, const Question& asked,
                                 const UpstreamReport& upstream) const {
  MetricsWriter metrics;
  write_process_metrics(metrics, process);
  write_upstream_metrics(metrics, upstream);
  write_cluster_metrics(metrics, *asked.status);
  writer.verbatim(metrics.take());
}

}  // namespace ringhold
