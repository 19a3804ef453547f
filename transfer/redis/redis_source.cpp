#include "transfer/redis/redis_source.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/text.h"
#include "transfer/redis/limits.h"

namespace ringhold::transfer {

namespace {

SlotSet slots_of_all(const std::vector<RedisMaster>& masters) {
  SlotSet slots;
  for (const RedisMaster& master : masters) slots |= master.slots;
  return slots;
}

// Returns the node's statistics of the commands that delete keys or fields, or an empty string if the node
// does not report them.
std::string read_delete_statistics(RedisNode& node) {
  const Result<ReplyValue> reply = node.call({"INFO", "commandstats"});
  if (!reply) return {};
  const RedisInfo info(reply->text);
  std::string stats;
  for (const std::string_view name : {"del", "unlink", "getdel", "delex", "delifeq", "hdel", "hgetdel"})
    stats.append(info.text(fmt::format("cmdstat_{}", name))).append("\n");
  return stats;
}

}  // namespace

Error resharding_error() {
  return Error{
      "slots of the Redis Cluster are moving between its masters, whose writes have no common order: repeat "
      "the "
      "command when the resharding has ended"};
}

Selection with_database_of(const RedisUrl& url, Selection selection) {
  if (url.database) selection.add_database_of_url(*url.database);
  return selection;
}

bool SourceShape::has_slots_of(const std::vector<RedisMaster>& others) const {
  return std::equal(masters.begin(), masters.end(), others.begin(), others.end(),
                    [](const RedisMaster& a, const RedisMaster& b) { return a.slots == b.slots; });
}

// --- one node ---

Result<ReplyValue> RedisNode::receive() {
  return connection_->receive(limits::kReplySilenceMax);
}

Result<ReplyValue> RedisNode::try_call(std::initializer_list<std::string_view> words) {
  connection_->send(words);
  return receive();
}

Result<ReplyValue> RedisNode::call(std::initializer_list<std::string_view> words) {
  Result<ReplyValue> reply = try_call(words);
  return reply && reply->is_error() ? refusal(*words.begin(), *reply) : reply;
}

Result<RedisInfo> RedisNode::info() {
  const Result<ReplyValue> reply = call({"INFO"});
  if (!reply) return reply.error();
  return RedisInfo(reply->text);
}

Error RedisNode::refusal(std::string_view command, const ReplyValue& reply) const {
  return Error{fmt::format("{} has refused {}: {}", address_.text(), command, printable(reply.text, 200))};
}

// --- connections ---

Result<RedisNode> RedisSource::connect(const Address& address, bool is_sentinel) {
  Result<std::unique_ptr<RespConnection>> connection =
      RespConnection::open(tasks_, *options_.network, {.address = address});
  if (!connection) return connection.error();
  RedisNode node(address, std::move(*connection));
  if (const Result<void> known = log_in(node, is_sentinel); !known) return known.error();
  return node;
}

// The reply to AUTH is never shown, because a server that does not know the command quotes its arguments.
Result<void> RedisSource::log_in(RedisNode& node, bool is_sentinel) {
  const std::optional<std::string>& password =
      is_sentinel ? options_.sentinel_password : options_.url.password;
  const std::string user = is_sentinel ? "" : options_.url.user;
  const Result<ReplyValue> reply = !password      ? node.try_call({"PING"})
                                   : user.empty() ? node.try_call({"AUTH", *password})
                                                  : node.try_call({"AUTH", user, *password});
  if (!reply)
    return Error{reply.error().message + (options_.url.with_tls ? "; it may need a certificate of this client"
                                                                : "; if that port uses TLS, say rediss://")};
  if (!reply->is_error() || has_code(*reply, "NOPERM")) return {};
  const bool is_turned_away = has_code(*reply, "DENIED") || has_kind(*reply, ErrorKind::kTooManyClients);
  if (is_turned_away || (!password && !has_code(*reply, "NOAUTH")))
    return node.refusal("the connection", *reply);
  is_locked_out_ = true;
  const std::string who = fmt::format("{}{}", is_sentinel ? "the sentinel " : "", node.address().text());
  if (!password)
    return Error{
        fmt::format("{} needs a password: `ringhold {} --help` says how to give it", who, options_.command)};
  return Error{fmt::format("{} has refused the password{}", who,
                           has_kind(*reply, ErrorKind::kNoPasswordSet) ? ": it has none"
                           : user.empty()                              ? ""
                                                                       : " or the user")};
}

// --- the masters ---

Result<void> RedisSource::discover(const std::vector<Address>& remembered) {
  std::vector<Address> seeds = options_.url.addresses;
  seeds.insert(seeds.end(), remembered.begin(), remembered.end());
  std::optional<Error> first;
  for (next_node_to_ask_ = 0; next_node_to_ask_ < seeds.size(); ++next_node_to_ask_) {
    const Address& seed = seeds[next_node_to_ask_];
    const Result<Address> node = options_.url.sentinel_name.empty() ? seed : ask_sentinel(seed);
    const Result<void> found = node ? discover_at(*node) : node.error();
    if (found) return {};
    if (!first) first = found.error();
  }
  if (first) return *first;
  return Error{"the URL has no host"};
}

Result<void> RedisSource::discover_at(const Address& address) {
  Result<RedisNode> node = connect(address);
  const Result<RedisInfo> info = node ? node->info() : node.error();
  if (!info) return info.error();
  if (info->text("redis_mode") == "sentinel" || info->text("server_mode") == "sentinel")
    return Error{fmt::format("{0} is a sentinel: say redis+sentinel://{0}/NAME, with the name of its master",
                             address.text())};
  if (info->number("cluster_enabled") == 0) {
    shape_ = {.masters = {{.address = address}}};
    return {};
  }
  Result<ClusterView> view = view_of(*node);
  if (!view) return view.error();
  if (view->masters.empty())
    return Error{fmt::format("{} is a node of a Redis Cluster in which no master has slots", address.text())};
  const Result<ReplyValue> selected = node->try_call({"SELECT", "1"});
  if (!selected) return selected.error();
  const std::map<SourceDatabase, std::uint64_t> filled = info->databases();
  cluster_has_databases_ = !selected->is_error() || filled.upper_bound(0) != filled.end();
  shape_ = {true, std::move(view->masters), std::move(view->nodes)};
  return {};
}

DatabaseSet RedisSource::targets(const Selection& selection) const {
  if (has_databases()) return selection.targets(/*with_one_redis=*/false);
  DatabaseSet targets;
  if (const std::optional<Database> target = selection.target_of(0); target && selection.takes(0))
    targets.add(*target);
  return targets;
}

Result<Address> RedisSource::ask_sentinel(const Address& address) {
  const std::string& master = options_.url.sentinel_name;
  Result<RedisNode> node = connect(address, /*is_sentinel=*/true);
  const Result<ReplyValue> reply =
      node ? node->call({"SENTINEL", "GET-MASTER-ADDR-BY-NAME", master}) : node.error();
  if (!reply) return reply.error();
  if (reply->elements.size() != 2)
    return Error{fmt::format("the sentinel {} knows no master '{}': SENTINEL MASTERS lists their names",
                             address.text(), printable(master))};
  return redis_address(reply->elements[0].text, reply->elements[1].text);
}

Result<ClusterView> RedisSource::view_of(RedisNode& node) const {
  const Result<ReplyValue> reply = node.call({"CLUSTER", "NODES"});
  if (!reply) return reply.error();
  Result<ClusterView> view = parse_cluster_nodes(reply->text, node.address(), options_.url.with_tls);
  if (view && view->nodes.size() > limits::kKnownNodesMax) view->nodes.resize(limits::kKnownNodesMax);
  return view;
}

Result<void> RedisSource::update_masters_from(const Address& address) {
  Result<RedisNode> node = connect(address);
  Result<ClusterView> view = node ? view_of(*node) : node.error();
  if (!view) return view.error();
  // A node that is joining or has left the cluster knows only some of the slots.
  if ((slots_of_all(shape_.masters) & ~slots_of_all(view->masters)).any())
    return Error{fmt::format("{} does not know the masters of all slots", address.text())};
  if (view->is_migrating || !shape_.has_slots_of(view->masters)) {
    resharding_error_ = resharding_error();
    return *resharding_error_;
  }
  for (std::size_t master = 0; master < masters(); ++master) {
    if (view->masters[master].epoch >= shape_.masters[master].epoch)
      shape_.masters[master] = view->masters[master];
  }
  // Sort the nodes. Each node lists them in its own order, so look_for_failover() could otherwise skip one
  // node forever.
  std::sort(view->nodes.begin(), view->nodes.end());
  if (!view->nodes.empty()) shape_.nodes = std::move(view->nodes);
  return {};
}

void RedisSource::look_for_failover() {
  // The nodes are asked in rotation, because a partitioned node does not learn that it was replaced.
  if (shape_.is_cluster && !shape_.nodes.empty())
    static_cast<void>(update_masters_from(Address(shape_.nodes[next_node_to_ask_++ % shape_.nodes.size()])));
  if (options_.url.sentinel_name.empty()) return;
  const std::vector<Address>& sentinels = options_.url.addresses;
  const Result<Address> master = ask_sentinel(sentinels[next_node_to_ask_ % sentinels.size()]);
  if (master) shape_.masters.front().address = *master;
  if (!master) ++next_node_to_ask_;
}

Result<void> RedisSource::confirm_by_sentinels() {
  Result<void> outcome = Error{};
  for (std::size_t index = 0; index < options_.url.addresses.size(); ++index) {
    const Result<Address> master = ask_sentinel(options_.url.addresses[index]);
    if (master && *master != address(0)) {
      next_node_to_ask_ = index;
      return Error{fmt::format("a failover from {} to {} is going on", address(0).text(), master->text())};
    }
    if (!outcome) outcome = master ? Result<void>() : master.error();
  }
  return outcome;
}

// A sentinel goes on naming the old master for about a second after it has promoted a replica. Its flags are read
// first, so that a failover which ends in between shows in the address.
Result<void> RedisSource::check_no_failover() {
  for (const Address& sentinel : options_.url.addresses) {
    Result<RedisNode> node = connect(sentinel, /*is_sentinel=*/true);
    const Result<ReplyValue> state =
        node ? node->call({"SENTINEL", "MASTER", options_.url.sentinel_name}) : node.error();
    for (std::size_t i = 0; state && i + 1 < state->elements.size(); i += 2) {
      const std::string& value = state->elements[i + 1].text;
      if (state->elements[i].text == "flags" && (value.find("failover_in_progress") != std::string::npos ||
                                                 value.find("o_down") != std::string::npos))
        return Error{fmt::format("a failover from {} is going on", address(0).text())};
    }
  }
  return confirm_by_sentinels();
}

Result<void> RedisSource::confirm_masters() {
  if (!options_.url.sentinel_name.empty()) return confirm_by_sentinels();
  if (!shape_.is_cluster) return {};
  return tasks_.run_all(masters(), limits::kShardsAtOnce,
                        [this](std::size_t master) { return update_masters_from(Address(address(master))); });
}

Result<StreamMark> RedisSource::end_of_stream(std::size_t index) {
  Address address = shape_.masters[index].address;
  for (int hops = 0; hops <= limits::kReplicaChainMax; ++hops) {
    Result<RedisNode> node = connect(address);
    const Result<RedisInfo> info = node ? node->info() : node.error();
    if (!info)
      return Error{(hops > 0 ? "the source is a replica, and of its master: " : "") + info.error().message};
    if (info->text("role") == "master") {
      delete_statistics_[index] = read_delete_statistics(*node);
      return StreamMark{info->replication_id(), info->number("master_repl_offset")};
    }
    const Result<Address> master = redis_address(info->text("master_host"), info->text("master_port"));
    if (!master) break;
    address = *master;
  }
  return Error{fmt::format("{} is a replica whose master cannot be found", address.text())};
}

Result<std::vector<StreamMark>> RedisSource::ends_of_streams() {
  std::vector<StreamMark> marks(masters());
  Result<void> asked = confirm_masters();
  if (asked) {
    asked = tasks_.run_all(masters(), limits::kShardsAtOnce, [&](std::size_t master) -> Result<void> {
      Result<StreamMark> mark = end_of_stream(master);
      if (!mark) return mark.error();
      marks[master] = std::move(*mark);
      return {};
    });
  }
  if (!asked) return asked.error();
  return marks;
}

}  // namespace ringhold::transfer
