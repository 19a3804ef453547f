#include "transfer/cluster/cluster.h"

#include <fmt/format.h>

#include <utility>

#include "common/command/command_table.h"

namespace ringhold::transfer {

namespace {

std::string subject(const ShardName& shard) {
  return shard.id == kOnlyShard || shard.id == kThisServer || shard.id.empty()
             ? shard.name
             : fmt::format("shard '{}'", shard.name);
}

}  // namespace

bool Layout::has_owner(Database database) const {
  return topology == nullptr || topology->has_owner(Slot{static_cast<std::uint16_t>(first_slot(database))});
}

SlotSet Layout::units_of(std::size_t shard) const {
  return topology == nullptr ? ~SlotSet() : topology->units_of(&topology->shards[shard]);
}

Result<std::unique_ptr<RespConnection>> Cluster::connect() {
  return RespConnection::open(tasks_, tasks_.world().network, endpoint_);
}

Result<Layout> Cluster::layout() {
  if (simulated_layout_) return *simulated_layout_;
  ShardLink link(*this, {address().text(), ""});
  const Result<ReplyValue> reply = link.call({"ARCHIVE", "TOPOLOGY"});
  if (!reply) return reply.error();
  if (reply->is_error()) return explain(*reply, link.shard());
  has_answered_ = true;
  if (reply->is_null()) return Layout{nullptr, {{address().text(), std::string(kOnlyShard)}}};
  Result<Topology> topology = decode_topology(reply->text);
  if (!topology)
    return Error{
        fmt::format("the topology of {} cannot be read: {}", address().text(), topology.error().message)};
  Layout layout{std::make_shared<const Topology>(std::move(*topology)), {}};
  for (const Shard& shard : layout.topology->shards) layout.shards.push_back({shard.name, shard.id.hex()});
  return layout;
}

// Only the --one-redis address rejects ASKING, as a standalone Redis does.
Result<bool> Cluster::is_one_redis() {
  const Result<Layout> known = layout();
  if (!known) return known.error();
  if (known->topology == nullptr) return false;
  ShardLink link(*this, {address().text(), ""});
  Result<ReplyValue> reply = link.call({"ASKING"});
  if (reply && has_code(*reply, "NOPERM")) reply = link.call({"INFO", "cluster"});
  if (!reply) return reply.error();
  if (has_code(*reply, "NOPERM"))
    return Error{
        "this user needs the command ASKING or INFO, which tell the address of --one-redis from the main "
        "one"};
  return has_kind(*reply, ErrorKind::kNoCluster) ||
         reply->text.find("cluster_enabled:0") != std::string::npos;
}

bool is_temporary(const ReplyValue& reply) {
  return has_code(reply, "CLUSTERDOWN") || has_code(reply, "UNCERTAIN") || has_code(reply, "TRYAGAIN") ||
         has_code(reply, "BUSY");
}

Error explain(const ReplyValue& reply, const ShardName& shard) {
  if (has_code(reply, "NOPERM") || has_code(reply, "NOAUTH"))
    return Error{fmt::format(
        "this needs the role admin: give such a certificate (--cert, --key) or user (--user); {} says: {}",
        subject(shard), reply.text)};
  if (has_kind(reply, ErrorKind::kUnknownCommand))
    return Error{fmt::format("{} is not a Ringhold: check --addr", subject(shard))};
  if (has_code(reply, "NOSHARD"))
    return Error{fmt::format("{} has left the cluster meanwhile: repeat the command", subject(shard))};
  return Error{fmt::format("{} says: {}", subject(shard), reply.text)};
}

Result<ReplyValue> ShardLink::call_once(Words words) {
  if (connection_ == nullptr || connection_->is_closed()) {
    Result<std::unique_ptr<RespConnection>> opened = cluster_.connect();
    if (!opened) return opened.error();
    connection_ = std::move(*opened);
  }
  // Move the connection out of `connection_` during the call. If the task is cancelled, the connection
  // closes, so that the reply cannot be mistaken for the reply to a later command.
  std::unique_ptr<RespConnection> connection = std::move(connection_);
  connection->send(words);
  Result<ReplyValue> reply = connection->receive(limits::kReplySilenceMax);
  if (reply) connection_ = std::move(connection);
  return reply;
}

Result<ReplyValue> ShardLink::call(Words words, std::chrono::microseconds timeout) {
  Tasks& tasks = cluster_.tasks();
  for (const MonoTime until = tasks.now() + timeout;; tasks.sleep(limits::kTransferRetryPause)) {
    Result<ReplyValue> reply = call_once(words);
    if (reply ? !is_temporary(*reply) : !cluster_.has_answered()) return reply;
    if (tasks.now() >= until) return reply ? explain(*reply, shard_) : reply.error();
  }
}

Result<std::string> ShardLink::call_for_text(std::initializer_list<std::string_view> words) {
  Result<ReplyValue> reply = call(words);
  if (!reply) return reply.error();
  if (reply->is_error()) return explain(*reply, shard_);
  return std::move(reply->text);
}

Result<ShardInfo> ShardLink::info() {
  // A leader of release 0.4.0 raises the level of its log only once it has heard from all replicas.
  constexpr auto kLevelTimeout = std::chrono::seconds(5);
  Tasks& tasks = cluster_.tasks();
  for (const MonoTime until = tasks.now() + kLevelTimeout;; tasks.sleep(limits::kTransferRetryPause)) {
    const Result<std::string> bytes = call_for_text({"ARCHIVE", "INFO", shard_.id});
    if (!bytes) return bytes.error();
    const std::optional<ShardInfo> info = decode_shard_info(*bytes);
    if (!info)
      return Error{fmt::format("{} has described itself in a way that cannot be read", subject(shard_))};
    if (info->level >= kOldestPeerLevel) return *info;
    if (tasks.now() >= until) return Error{fmt::format("{} {}", subject(shard_), kLogIsTooOld)};
  }
}

}  // namespace ringhold::transfer
