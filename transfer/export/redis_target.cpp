#include "transfer/export/redis_target.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/text.h"
#include "common/formats/dump_payload.h"

namespace ringhold::transfer {

Result<RedisTarget> RedisTarget::open(Tasks& tasks, const RedisSourceOptions& options) {
  RedisSource servers(tasks, options);
  const bool has_sentinels = !options.url.sentinel_name.empty();
  if (const Result<void> found = has_sentinels ? servers.discover() : Result<void>(); !found)
    return found.error();
  Result<RedisNode> node =
      servers.connect(has_sentinels ? servers.address(0) : options.url.addresses.front());
  if (!node) return node.error();
  RedisTarget target(options.url.text, std::move(*node));
  Result<void> fits = target.check_server();
  if (fits) fits = target.read_databases();
  if (fits) fits = target.probe_commands();
  if (!fits) return fits.error();
  target.read_size_limits();
  return target;
}

Result<void> RedisTarget::check_server() {
  constexpr std::uint64_t kOldestRelease = 7;
  const Result<ReplyValue> reply = call({"INFO"});
  if (!reply) return reply.error();
  const RedisInfo info(reply->text);
  const std::string version = info.text("redis_version");
  memory_bytes_max_ = info.number("maxmemory");
  evicted_keys_at_open_ = info.number("evicted_keys");
  const std::pair<bool, std::string> obstacles[] = {
      {!info.text("ringhold_version").empty(),
       "is a Ringhold: name a Redis or Valkey. To copy keys between clusters, use `ringhold backup` and "
       "`ringhold restore`"},
      {info.text("redis_mode") == "sentinel" || info.text("server_mode") == "sentinel",
       fmt::format("is a sentinel: say redis+sentinel://{}/NAME, with the name of its master",
                   node_.address().text())},
      {info.number("cluster_enabled") != 0,
       "is a node of a Redis Cluster: name a server that has no cluster mode, or export to a file"},
      {parse_uint64(version.substr(0, version.find('.'))).value_or(0) < kOldestRelease,
       fmt::format("has version '{}': name a Redis 7.0 or later, or a Valkey", printable(version))},
      {info.text("role") == "slave" || info.text("role") == "replica",
       "is a replica: name its master, or send it REPLICAOF NO ONE"},
      {memory_bytes_max_ != 0 && info.text("maxmemory_policy") != "noeviction",
       "evicts keys when it is full, so it could drop exported keys unnoticed: send it CONFIG SET "
       "maxmemory-policy noeviction, and set the policy back after the export"},
  };
  for (const auto& [applies, text] : obstacles) {
    if (applies) return Error{fmt::format("{} {}", name_, text)};
  }
  return {};
}

// Counts the keys by selecting each database in turn. Some hosted services leave the keyspace out of INFO,
// and hide the number of their databases.
Result<void> RedisTarget::read_databases() {
  for (std::uint32_t number = 0; number < kSelectableDatabases; ++number) {
    const Result<ReplyValue> selected = node_.try_call({"SELECT", std::to_string(number)});
    if (!selected) return selected.error();
    if (selected->is_error() && number > 0 && has_code(*selected, "ERR")) break;
    if (selected->is_error()) return refusal("SELECT", *selected);
    const Result<ReplyValue> keys = call({"DBSIZE"});
    const Result<ReplyValue> markers = keys ? call({"EXISTS", kExportMarker}) : keys;
    if (!markers) return markers.error();
    databases_.push_back({static_cast<std::uint64_t>(keys->integer), markers->integer != 0});
  }
  return {};
}

// Queues the command in a transaction that is then discarded, and returns the server's refusal, if any. A
// server queues a command only if it knows the command and the user may run it.
Result<std::optional<ReplyValue>> RedisTarget::probe(std::initializer_list<std::string_view> words) {
  if (const Result<ReplyValue> begun = call({"MULTI"}); !begun) return begun.error();
  node_.connection().send(words);
  Result<ReplyValue> reply = receive();
  if (!reply) return reply.error();
  if (const Result<ReplyValue> discarded = call({"DISCARD"}); !discarded) return discarded.error();
  // An OOM error does not count as a refusal, because a full server accepts the command once it has been
  // emptied.
  if (!reply->is_error() || has_code(*reply, "OOM")) return std::optional<ReplyValue>();
  return std::optional(std::move(*reply));
}

Result<void> RedisTarget::check_permitted(std::initializer_list<std::string_view> words) {
  const Result<std::optional<ReplyValue>> refused = probe(words);
  if (!refused) return refused.error();
  return *refused ? refusal(*words.begin(), **refused) : Result<void>();
}

Result<void> RedisTarget::probe_commands() {
  const std::string_view key = kExportMarker;
  Result<void> permitted = check_permitted({"RESTORE", key, "0", ""});
  if (permitted) permitted = check_permitted({"SET", key, "", "XX"});
  if (permitted) permitted = check_permitted({"GET", key});
  if (permitted) permitted = check_permitted({"DEL", key});
  if (!permitted) return permitted;
  // No narrower key pattern than ~* is likely to match this name.
  const auto any_key = probe({"RESTORE", "(any key)", "0", ""});
  if (!any_key) return any_key.error();
  if (*any_key)
    return Error{name_ + " allows this user only some keys: give it the key pattern ~*, or export to a file"};
  const auto field_deadlines = probe({"HPEXPIREAT", key, "0", "FIELDS", "1", ""});
  if (!field_deadlines) return field_deadlines.error();
  abilities_.has_field_deadlines = !field_deadlines->has_value();
  const auto documents = probe({"JSON.SET", key, "$", "0", "XX"});
  if (!documents) return documents.error();
  abilities_.has_documents = !documents->has_value();
  return {};
}

void RedisTarget::read_size_limits() {
  const auto read = [this](std::string_view setting, std::size_t& limit) {
    const Result<ReplyValue> reply = call({"CONFIG", "GET", setting});
    if (reply && reply->elements.size() == 2) limit = parse_uint64(reply->elements[1].text).value_or(limit);
  };
  read("proto-max-bulk-len", abilities_.argument_bytes_max);
  read("client-query-buffer-limit", abilities_.request_bytes_max);
  // Use only half of the limit, because the server also counts its own bookkeeping for each queued argument.
  abilities_.request_bytes_max /= 2;
}

Result<std::vector<std::string>> RedisTarget::libraries() {
  const Result<ReplyValue> reply = call({"FUNCTION", "DUMP"});
  if (!reply) return reply.error();
  return dumps::read_libraries(reply->text);
}

Result<void> RedisTarget::check_nothing_evicted() {
  const Result<ReplyValue> reply = call({"INFO"});
  if (!reply) return reply.error();
  if (RedisInfo(reply->text).number("evicted_keys") <= evicted_keys_at_open_) return {};
  return Error{name_ + " has evicted keys during the export: send it CONFIG SET maxmemory-policy noeviction"};
}

void RedisTarget::send(std::string_view commands) {
  if (node_.connection().is_closed()) return;
  node_.connection().stream().output().append(commands);
  node_.connection().stream().flush();
}

Result<ReplyValue> RedisTarget::receive() {
  return node_.connection().receive(limits::kExportReplyTimeout);
}

Result<ReplyValue> RedisTarget::call(std::initializer_list<std::string_view> words) {
  node_.connection().send(words);
  Result<ReplyValue> reply = receive();
  return reply && reply->is_error() ? refusal(*words.begin(), *reply) : reply;
}

Result<void> RedisTarget::select(std::uint32_t database) {
  const Result<ReplyValue> reply = call({"SELECT", std::to_string(database)});
  return reply ? Result<void>() : reply.error();
}

Error RedisTarget::refusal(std::string_view command, const ReplyValue& reply) const {
  if (has_code(reply, "OOM") || reply.text.find(": OOM ") != std::string::npos)
    return Error{name_ + " is full: raise its maxmemory"};
  if (has_code(reply, "BUSYKEY"))
    return Error{fmt::format("another client has written to {} during the export ({}): stop that client",
                             name_, printable(command))};
  const bool is_forbidden = has_code(reply, "NOPERM") || has_kind(reply, ErrorKind::kUnknownCommand);
  return Error{fmt::format("{} has refused {} ({}){}", name_, printable(command), printable(reply.text, 200),
                           is_forbidden ? ": allow that command, or export to a file" : "")};
}

}  // namespace ringhold::transfer
