#include "transfer/export/redis_target.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/text.h"
#include "common/formats/dump_payload.h"

namespace ringhold::transfer {

Result<void> RedisTarget::open() {
  const bool has_sentinels = !options_.url.sentinel_name.empty();
  Result<void> fits = has_sentinels ? servers_.discover() : Result<void>();
  if (fits) fits = check_no_failover();
  if (fits) fits = connect(has_sentinels ? servers_.address(0) : options_.url.addresses.front());
  if (fits) fits = check_server();
  if (fits) fits = read_databases();
  if (fits) fits = probe_commands();
  if (!fits) return fits;
  read_release();
  read_settings();
  return {};
}

Result<void> RedisTarget::connect(const Address& address) {
  Result<RedisNode> node = servers_.connect(address);
  if (!node) return node.error();
  node_.emplace(std::move(*node));
  ++connections_;
  return {};
}

Result<void> RedisTarget::reconnect() {
  return connect(Address(node_->address()));
}

Result<void> RedisTarget::check_no_failover() {
  const Result<void> same =
      options_.url.sentinel_name.empty() ? Result<void>() : servers_.check_no_failover();
  return same ? same
              : Error{fmt::format("the sentinels of {} do not confirm their master: {}", name(),
                                  same.error().message)};
}

Result<void> RedisTarget::check_server() {
  constexpr std::uint64_t kOldestRelease = 7;
  Result<RedisStatus> now = status();
  if (!now) return now.error();
  status_at_open_ = std::move(*now);
  const RedisInfo& info = status_at_open_.info;
  const std::string version = info.text("redis_version");
  const std::pair<bool, std::string> obstacles[] = {
      {!info.text("ringhold_version").empty(),
       "is a Ringhold: name a Redis or Valkey. To copy keys between clusters, use `ringhold backup` and "
       "`ringhold restore`"},
      {info.text("redis_mode") == "sentinel" || info.text("server_mode") == "sentinel",
       fmt::format("is a sentinel: say redis+sentinel://{}/NAME, with the name of its master",
                   node_->address().text())},
      {info.number("cluster_enabled") != 0,
       "is a node of a Redis Cluster: name a server that has no cluster mode, or export to a file"},
      {parse_uint64(version.substr(0, version.find('.'))).value_or(0) < kOldestRelease,
       fmt::format("has version '{}': name a Redis 7.0 or later, or a Valkey", printable(version))},
      {status_at_open_.is_replica(), "is a replica: name its master, or send it REPLICAOF NO ONE"},
  };
  for (const auto& [applies, text] : obstacles) {
    if (applies) return Error{fmt::format("{} {}", name(), text)};
  }
  return {};
}

// Counts the keys by selecting each database in turn. Some hosted services leave the keyspace out of INFO,
// and hide the number of their databases. The last database that can be used stays selected.
Result<void> RedisTarget::read_databases() {
  for (std::uint8_t number = 0; number < kSelectableDatabases; ++number) {
    const Result<ReplyValue> selected = node_->try_call({"SELECT", std::to_string(number)});
    if (!selected) return selected.error();
    databases_[number].is_forbidden =
        has_code(*selected, "NOPERM") || has_kind(*selected, ErrorKind::kUnknownCommand);
    if (selected->is_error()) continue;
    can_select_ = true;
    if (Result<void> read = read_selected_database({number}, {}); !read) return read;
  }
  return can_select_ ? Result<void>() : read_selected_database({}, {});
}

// `commands` are sent first.
Result<void> RedisTarget::read_selected_database(Database database, CommandList commands) {
  commands.add({"GET", kExportMarker});
  commands.add({"DBSIZE"});
  const Result<std::vector<ReplyValue>> replies = exchange(commands);
  if (!replies) return replies.error();
  databases_.at(database.number) = {.is_usable = true,
                                    .keys = static_cast<std::uint64_t>(replies->back().integer),
                                    .marker = (*replies)[replies->size() - 2].text};
  return {};
}

Result<void> RedisTarget::watch_markers(DatabaseSet databases) {
  Result<void> watched;
  databases.for_each([&](Database database) {
    CommandList commands;
    add_select(database, commands);
    commands.add({"WATCH", kExportMarker});
    if (watched) watched = read_selected_database(database, std::move(commands));
  });
  return watched;
}

DatabaseSet RedisTarget::nonempty_databases() const {
  DatabaseSet nonempty;
  for (std::uint8_t number = 0; number < kSelectableDatabases; ++number) {
    if (databases_[number].keys > 0) nonempty.add(Database{number});
  }
  return nonempty;
}

Result<RedisStatus> RedisTarget::status() {
  RedisStatus status{.asked_at = tasks_.wall_ms()};
  const Result<ReplyValue> reply = query({"INFO"});
  if (!reply) return reply.error();
  status.info = RedisInfo(reply->text);
  status.time = static_cast<UnixMs>(status.info.number("server_time_usec") / 1000);
  if (status.time == 0) {
    // A server that does not tell its time at all is taken to have this machine's.
    const Result<ReplyValue> time = query({"TIME"});
    status.time = time && time->elements.size() == 2
                      ? parse_int64(time->elements[0].text).value_or(0) * 1000 +
                            parse_int64(time->elements[1].text).value_or(0) / 1000
                      : status.asked_at;
  }
  status.answered_at = tasks_.wall_ms();
  return status;
}

// Queues the command in a transaction that is then discarded, and returns the server's refusal, if any. A
// server queues a command only if it knows the command and the user may run it.
Result<std::optional<ReplyValue>> RedisTarget::probe(std::initializer_list<std::string_view> words) {
  if (const Result<ReplyValue> begun = call({"MULTI"}); !begun) return begun.error();
  node_->connection().send(words);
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
  if (permitted) permitted = check_permitted({"DEL", key});
  // EXEC cannot be queued, so it is tried on an empty transaction.
  for (const std::string_view command : {"MULTI", "EXEC"}) {
    if (!permitted) break;
    if (const Result<ReplyValue> reply = call({command}); !reply) permitted = reply.error();
  }
  if (!permitted) return permitted;
  // No narrower key pattern than ~* is likely to match this name.
  const auto any_key = probe({"RESTORE", "(any key)", "0", ""});
  if (!any_key) return any_key.error();
  if (*any_key)
    return Error{name() +
                 " allows this user only some keys: give it the key pattern ~*, or export to a file"};
  const auto field_deadlines = probe({"HPEXPIREAT", key, "0", "FIELDS", "1", ""});
  if (!field_deadlines) return field_deadlines.error();
  abilities_.has_field_deadlines = !field_deadlines->has_value();
  const auto documents = probe({"JSON.SET", key, "$", "0", "XX"});
  if (!documents) return documents.error();
  abilities_.has_documents = !documents->has_value();
  return {};
}

void RedisTarget::read_release() {
  const RedisInfo& info = status_at_open_.info;
  const bool is_valkey = !info.text("valkey_version").empty();
  const std::string text = info.text(is_valkey ? "valkey_version" : "redis_version");
  std::string_view rest = text;
  const std::uint64_t major_number = parse_uint64(take_up_to(rest, '.')).value_or(0);
  const std::uint64_t release = 100 * major_number + parse_uint64(take_up_to(rest, '.')).value_or(0);
  abilities_.lua = {.has_server = is_valkey, .has_os = release >= 704};
  abilities_.has_lean_tables = release >= (is_valkey ? 801U : 802U);
  abilities_.has_jemalloc = info.text("mem_allocator").starts_with("jemalloc");
  abilities_.has_short_scores = release >= 702;
  abilities_.packs_field_deadlines = !is_valkey;
  // Older releases have no listpacks for sets.
  if (release < 702) abilities_.sets.items = 0;
  if (release >= 702)
    abilities_.newest_stream_form = !is_valkey && release >= 808 ? rdb::Form::kStream5 : rdb::Form::kStream3;
}

// Hosted services have no CONFIG. They are taken to have the defaults.
void RedisTarget::read_settings() {
  const std::pair<std::string_view, std::size_t*> settings[] = {
      {"proto-max-bulk-len", &abilities_.argument_bytes_max},
      {"client-query-buffer-limit", &abilities_.request_bytes_max},
      {"hash-max-listpack-entries", &abilities_.hashes.items},
      {"hash-max-listpack-value", &abilities_.hashes.item_bytes},
      {"list-compress-depth", &abilities_.list_compress_depth},
      {"set-max-listpack-entries", &abilities_.sets.items},
      {"set-max-listpack-value", &abilities_.sets.item_bytes},
      {"set-max-intset-entries", &abilities_.intset_items},
      {"zset-max-listpack-entries", &abilities_.sorted_sets.items},
      {"zset-max-listpack-value", &abilities_.sorted_sets.item_bytes}};
  for (const auto& [setting, value] : settings) {
    const Result<ReplyValue> reply = call({"CONFIG", "GET", setting});
    if (!reply) break;
    if (reply->elements.size() == 2) *value = parse_uint64(reply->elements[1].text).value_or(*value);
  }
  // Use only half of the limit, because the server also counts its own bookkeeping for each queued argument.
  abilities_.request_bytes_max /= 2;
}

Result<std::vector<std::string>> RedisTarget::libraries() {
  const Result<ReplyValue> reply = query({"FUNCTION", "DUMP"});
  if (!reply) return reply.error();
  return dumps::read_libraries(reply->text);
}

void RedisTarget::add_select(Database database, CommandList& commands) const {
  if (can_select_) commands.add({"SELECT", std::to_string(database.number)});
}

void RedisTarget::send(std::string_view commands) {
  if (is_disconnected()) return;
  node_->connection().stream().output().append(commands);
  node_->connection().stream().flush();
}

Result<ReplyValue> RedisTarget::receive() {
  return node_->connection().receive(limits::kExportReplyTimeout);
}

Result<ReplyValue> RedisTarget::call(std::initializer_list<std::string_view> words) {
  node_->connection().send(words);
  Result<ReplyValue> reply = receive();
  return reply && reply->is_error() ? refusal(*words.begin(), *reply) : reply;
}

// All replies are read even after an error reply, so that the connection stays usable.
Result<std::vector<ReplyValue>> RedisTarget::exchange(const CommandList& commands) {
  send(commands.bytes());
  std::vector<ReplyValue> replies;
  std::optional<Error> refused;
  for (const std::string& label : commands.labels()) {
    Result<ReplyValue> reply = receive();
    if (!reply) return reply.error();
    if (reply->is_error() && !refused) refused = refusal(trim_blanks(label), *reply);
    replies.push_back(std::move(*reply));
  }
  if (refused) return *refused;
  return replies;
}

Result<std::vector<ReplyValue>> RedisTarget::query(const CommandList& commands) {
  Result<std::vector<ReplyValue>> replies = exchange(commands);
  return !replies && is_disconnected() && reconnect() ? exchange(commands) : std::move(replies);
}

Result<ReplyValue> RedisTarget::query(std::initializer_list<std::string_view> words) {
  CommandList commands;
  commands.add(words);
  Result<std::vector<ReplyValue>> replies = query(commands);
  if (!replies) return replies.error();
  return std::move(replies->front());
}

Error RedisTarget::refusal(std::string_view command, const ReplyValue& reply) const {
  if (has_code(reply, "OOM") || reply.text.find(": OOM ") != std::string::npos)
    return Error{name() + " is full: raise its maxmemory"};
  if (has_code(reply, "BUSYKEY"))
    return Error{fmt::format("another client has written to {} during the export ({}): stop that client",
                             name(), printable(command))};
  const bool is_forbidden = has_code(reply, "NOPERM") || has_kind(reply, ErrorKind::kUnknownCommand);
  return Error{fmt::format("{} has refused {} ({}){}", name(), printable(command), printable(reply.text, 200),
                           is_forbidden ? ": allow that command, or export to a file" : "")};
}

}  // namespace ringhold::transfer
