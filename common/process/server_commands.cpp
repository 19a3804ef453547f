#include "common/process/server_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "common/base/linear_search.h"
#include "common/base/text.h"
#include "common/process/client_filter.h"
#include "common/process/latency_reply.h"
#include "common/process/memory_reply.h"
#include "common/process/own_reply.h"
#include "common/process/protocol_examples.h"
#include "common/process/tenant_view.h"
#include "common/resp/time_reply.h"

namespace ringhold {

std::vector<DatabaseFigures> all_databases(const StoreFigures& store) {
  DatabaseFigures spread{.keys = store.keys,
                         .expires = store.expires,
                         .bytes = store.used_bytes,
                         .timed_hashes = store.timed_hashes};
  for (const DatabaseFigures& one : store.databases) {
    spread.keys -= std::min(spread.keys, one.keys);
    spread.expires -= std::min(spread.expires, one.expires);
    spread.bytes -= std::min(spread.bytes, one.bytes);
    spread.timed_hashes -= std::min(spread.timed_hashes, one.timed_hashes);
  }
  std::vector<DatabaseFigures> all = {spread};
  all.insert(all.end(), store.databases.begin(), store.databases.end());
  return all;
}
namespace {

void info(ServerCommandContext& context) {
  ProcessSnapshot process = context.process;
  if (!process.is_of_tenant) process.denials = context.users.log().counts();
  context.reply.verbatim(info_text(process, context.args.subspan(1)));
}

// In Redis's words.
void role(ServerCommandContext& context) {
  const ReplicationFigures& replication = context.process.replication;
  ReplyWriter& reply = context.reply;
  if (replication.follows) {
    reply.array(5);
    reply.bulk("slave");
    reply.bulk(replication.leader.host);
    reply.integer(replication.leader.port);
    reply.bulk(replication.leader.host.empty() ? "connect" : "connected");
    reply.integer(static_cast<std::int64_t>(replication.applied));
    return;
  }
  reply.array(3);
  reply.bulk("master");
  reply.integer(static_cast<std::int64_t>(replication.applied));
  reply.array(replication.followers.size());
  for (const ReplicationFigures::Follower& follower : replication.followers) {
    reply.array(3);
    reply.bulk(follower.address.host);
    reply.bulk(std::to_string(follower.address.port));
    reply.bulk(std::to_string(follower.offset));
  }
}

void time(ServerCommandContext& context) {
  reply_with_time(context.reply, context.process.wall_ms * 1000 + context.process.microseconds);
}

void config_get(ServerCommandContext& context) {
  const Result<std::vector<ConfigPair>> pairs = context.config.match(context.args.subspan(2));
  if (!pairs) {
    context.reply.error(pairs.error().message);
    return;
  }
  context.reply.map(pairs->size());
  const Tenant* tenant = context.client.tenant.get();
  for (const ConfigPair& pair : *pairs) {
    context.reply.bulk(pair.first);
    context.reply.bulk(tenant != nullptr ? parameter_for(*tenant, pair) : pair.second);
  }
}

void config_set(ServerCommandContext& context) {
  const std::span<const std::string_view> pairs = context.args.subspan(2);
  if (pairs.size() % 2 != 0) {
    context.reply.error("ERR syntax error");
    return;
  }
  const Result<void> outcome = context.config.set(pairs);
  if (!outcome) {
    context.reply.error(outcome.error().message);
    return;
  }
  for (std::size_t i = 0; i < pairs.size(); i += 2) {
    context.effects.config_changes.emplace_back(pairs[i], pairs[i + 1]);
  }
  context.reply.ok();
}

void config_resetstat(ServerCommandContext& context) {
  context.effects.reset_stats = true;
  context.reply.ok();
}

void latency_histogram(ServerCommandContext& context) {
  write_own_reply(context.reply, context.args, [&context] {
    write_latency_histograms(context.reply, context.process.workers.stats, context.args.subspan(2));
  });
}

void slowlog_get(ServerCommandContext& context) {
  const std::vector<SlowlogEntry>& entries = context.process.workers.slowlog;
  std::size_t count = 10;
  if (context.args.size() > 3) {
    context.reply.error(fmt::format(
        "ERR unknown subcommand or wrong number of arguments for '{}'. Try SLOWLOG HELP.", context.args[1]));
    return;
  }
  if (context.args.size() > 2) {
    const std::optional<std::int64_t> wanted = parse_int64(context.args[2]);
    if (!wanted || *wanted < -1) {
      context.reply.error("ERR count should be greater than or equal to -1");
      return;
    }
    count = *wanted == -1 ? entries.size() : static_cast<std::size_t>(*wanted);
  }
  count = std::min(count, entries.size());
  context.reply.array(count);
  for (const SlowlogEntry& entry : std::span(entries).first(count)) {
    context.reply.array(6);
    context.reply.integer(static_cast<std::int64_t>(entry.id));
    context.reply.integer(entry.logged_at / 1000);
    context.reply.integer(entry.usec);
    context.reply.array(entry.args.size());
    for (const std::string& argument : entry.args) context.reply.bulk(argument);
    context.reply.bulk(entry.client_address);
    context.reply.bulk(entry.client_name);
  }
}

void slowlog_len(ServerCommandContext& context) {
  context.reply.integer(static_cast<std::int64_t>(context.process.workers.slowlog.size()));
}

void slowlog_reset(ServerCommandContext& context) {
  context.effects.reset_slowlog = true;
  if (context.client.role < Role::kAdmin) context.effects.slowlog_of = context.client.tenant_id;
  context.reply.ok();
}

void busykeys(ServerCommandContext& context) {
  if (context.args.size() > 2) return context.reply.error("ERR syntax error");
  const auto wanted = context.args.size() == 2 ? parse_int64(context.args[1]) : 20;
  if (!wanted || *wanted < 1) return context.reply.error("ERR count should be an integer greater than 0");
  const std::vector<KeySample::Use>& uses = context.process.workers.key_uses;
  std::vector<BusyKey> keys = busiest_keys(uses);
  if (std::cmp_less(*wanted, keys.size())) keys.resize(static_cast<std::size_t>(*wanted));
  MonoTime first = context.process.now;
  for (const KeySample::Use& use : uses) first = std::min(first, use.at);
  context.reply.array(3);
  context.reply.integer(static_cast<std::int64_t>(uses.size()));
  context.reply.integer(std::chrono::ceil<std::chrono::seconds>(context.process.now - first).count());
  context.reply.array(keys.size());
  for (const BusyKey& key : keys) {
    context.reply.array(3);
    context.reply.bulk(key.name);
    context.reply.integer(key.database.number);
    context.reply.integer(static_cast<std::int64_t>(key.uses));
  }
}

void memory_stats(ServerCommandContext& context) {
  write_memory_stats(context.reply, context.process);
}

void memory_doctor(ServerCommandContext& context) {
  context.reply.verbatim(memory_doctor_text(context.process));
}

// The client chooses the whole error, its first word included.
void debug_error(ServerCommandContext& context) {
  context.reply.error(context.args[2]);
}

void debug_protocol(ServerCommandContext& context) {
  if (!write_protocol_example(context.reply, context.args[2])) {
    context.reply.error(
        "ERR Wrong protocol type name. Please use one of the following: "
        "string|integer|double|bignum|null|array|set|map|attrib|push|verbatim|true|false");
  }
}

// In ascending order of their ids, which is the order in which they came.
std::vector<const ClientState*> matching_clients(const ServerCommandContext& context,
                                                 const ClientFilter& filter) {
  std::vector<const ClientState*> clients;
  for (const ClientState& client : context.process.workers.clients) {
    if (filter.matches(client, context.client.id, context.process.now)) clients.push_back(&client);
  }
  std::sort(clients.begin(), clients.end(),
            [](const ClientState* a, const ClientState* b) { return a->id < b->id; });
  return clients;
}

void client_list(ServerCommandContext& context) {
  const Result<ClientFilter> filter = parse_client_list(context.args);
  if (!filter) {
    context.reply.error(filter.error().message);
    return;
  }
  std::string text;
  for (const ClientState* client : matching_clients(context, *filter)) {
    text += client_info_line(*client, context.process.now);
    text += '\n';
  }
  context.reply.verbatim(text);
}

void client_kill(ServerCommandContext& context) {
  const Result<ClientKill> kill = parse_client_kill(context.args);
  if (!kill) {
    context.reply.error(kill.error().message);
    return;
  }
  const std::optional<std::string>& user = kill->filter.user;
  if (user && context.client.tenant == nullptr && !context.users.has_user(*user)) {
    context.reply.error(fmt::format("ERR No such user '{}'", *user));
    return;
  }
  std::vector<const ClientState*> victims = matching_clients(context, kill->filter);
  if (kill->old_form) {
    if (victims.empty()) {
      context.reply.error("ERR No such client");
      return;
    }
    victims.erase(victims.begin() + 1, victims.end());
  }
  for (const ClientState* victim : victims) {
    if (victim->id == context.client.id) {
      context.client.close_after_reply = true;  // it still gets its answer
    } else {
      context.effects.kill_clients.push_back(victim->id);
    }
  }
  if (kill->old_form) {
    context.reply.ok();
  } else {
    context.reply.integer(static_cast<std::int64_t>(victims.size()));
  }
}

void client_unblock(ServerCommandContext& context) {
  const auto args = context.args;
  const bool with_error = args.size() == 4 && equals_ignore_case(args[3], "error");
  if (args.size() > 4) return context.reply.error("ERR syntax error");
  if (args.size() == 4 && !with_error && !equals_ignore_case(args[3], "timeout"))
    return context.reply.error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
  const auto id = parse_int64(args[2]);
  if (!id) return context.reply.error("ERR value is not an integer or out of range");
  const auto& clients = context.process.workers.clients;
  const auto found = std::find_if(clients.begin(), clients.end(), [&id](const ClientState& client) {
    return client.id == static_cast<std::uint64_t>(*id) && client.is_waiting;
  });
  if (found != clients.end()) context.effects.unblock = {found->id, with_error};
  context.reply.integer(found != clients.end() ? 1 : 0);
}

struct Entry {
  CommandId id;
  ServerNeeds needs;
  void (*execute)(ServerCommandContext&);
};

constexpr Entry kEntries[] = {
    {CommandId::kInfo, {.stats = true, .clients = true, .shard = true}, info},
    {CommandId::kBusykeys, {.keys = true}, busykeys},
    {CommandId::kRole, {.replication = true}, role},
    {CommandId::kTime, {}, time},
    {CommandId::kConfigGet, {}, config_get},
    {CommandId::kConfigSet, {}, config_set},
    {CommandId::kConfigResetstat, {}, config_resetstat},
    {CommandId::kSlowlogGet, {.slowlog = true}, slowlog_get},
    {CommandId::kSlowlogLen, {.slowlog = true}, slowlog_len},
    {CommandId::kSlowlogReset, {}, slowlog_reset},
    {CommandId::kLatencyHistogram, {.stats = true}, latency_histogram},
    {CommandId::kMemoryStats, {.clients = true, .store = true}, memory_stats},
    {CommandId::kMemoryDoctor, {.clients = true, .store = true}, memory_doctor},
    {CommandId::kDebugError, {}, debug_error},
    {CommandId::kDebugProtocol, {}, debug_protocol},
    {CommandId::kClientList, {.clients = true}, client_list},
    {CommandId::kClientKill, {.clients = true}, client_kill},
    {CommandId::kClientUnblock, {.clients = true}, client_unblock},
};

const Entry* find_entry(CommandId id) {
  return find_by(kEntries, &Entry::id, id);
}

}  // namespace

ServerNeeds server_command_needs(const CommandRow& row, std::span<const std::string_view> args) {
  const bool is_memory =
      row.id == CommandId::kInfo && args.size() == 2 && equals_ignore_case(args[1], "memory");
  const Entry* entry = find_entry(is_memory ? CommandId::kMemoryStats : row.id);
  return entry == nullptr ? ServerNeeds{} : entry->needs;
}

void execute_server_command(ServerCommandContext& context) {
  const Entry* entry = find_entry(context.row.id);
  if (entry == nullptr) {
    context.reply.error(fmt::format("ERR '{}' is not available here", context.row.name));
    return;
  }
  if (context.users.users().tenants.databases_in_use() == kSharedDatabases &&
      context.client.tenant == nullptr)
    return entry->execute(context);
  const TenantView view(context);
  const ProcessSnapshot process = view.process();
  ServerCommandContext confined{context.row, context.args,   context.reply, context.client,
                                process,     context.config, context.users};
  entry->execute(confined);
  context.effects = std::move(confined.effects);
}

WorkerSnapshot take_snapshot(ServerNeeds needs, const ServerStats& stats, const Slowlog& slowlog,
                             const KeySample& keys) {
  WorkerSnapshot snapshot{.stats = needs.stats ? stats : stats.peak_only()};
  if (needs.slowlog) snapshot.slowlog.assign(slowlog.entries().begin(), slowlog.entries().end());
  if (needs.keys) snapshot.key_uses = keys.uses();
  snapshot.slowlog_length_max = slowlog.length_max();
  return snapshot;
}

void WorkerSnapshot::add(WorkerSnapshot other) {
  stats.add(other.stats);
  clients.insert(clients.end(), std::make_move_iterator(other.clients.begin()),
                 std::make_move_iterator(other.clients.end()));
  key_uses.insert(key_uses.end(), std::make_move_iterator(other.key_uses.begin()),
                  std::make_move_iterator(other.key_uses.end()));
  connected_clients += other.connected_clients;
  tracked_keys += other.tracked_keys;
  tracked_items += other.tracked_items;
  network.add(other.network);
  slowlog_length_max = std::max(slowlog_length_max, other.slowlog_length_max);
  slowlog = merge_slowlogs(std::move(slowlog), std::move(other.slowlog),
                           slowlog_length_max == 0 ? limits::kSlowlogEntriesMax : slowlog_length_max);
}

}  // namespace ringhold
