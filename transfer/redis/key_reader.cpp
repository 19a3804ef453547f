#include "transfer/redis/key_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/text.h"
#include "common/formats/dump_payload.h"
#include "transfer/files/rdb_records.h"
#include "transfer/redis/limits.h"
#include "transfer/redis/range_reader.h"
#include "transfer/redis/source_state.h"

namespace ringhold::transfer {

Result<KeyReader> KeyReader::open(Tasks& tasks, RedisSource& source, std::size_t master) {
  Result<RedisNode> node = source.connect(Address(source.address(master)));
  const UnixMs asked = tasks.wall_ms();
  Result<RedisInfo> info = node ? node->info() : node.error();
  if (!info) return info.error();
  const std::optional<ClockOffset> clock = read_clock(tasks, *node, *info, asked);
  const Result<ReplyValue> probe = node->try_call({"PEXPIRETIME", "ringhold"});
  if (!probe) return probe.error();
  KeyReader reader(tasks, source, std::move(*node), std::move(*info));
  reader.clock_ = clock.value_or(ClockOffset());
  reader.has_exact_deadlines_ =
      !probe->is_error() || has_code(*probe, "MOVED") || has_code(*probe, "CLUSTERDOWN");
  if (const Result<void> probed = reader.info_.has_keyspace() ? Result<void>() : reader.probe_databases();
      !probed)
    return probed.error();
  return reader;
}

// Finds the databases of a node whose INFO does not list them, by selecting one after the other.
Result<void> KeyReader::probe_databases() {
  // A proxy that ignores SELECT accepts any number, and would return the same keys for each.
  const Result<ReplyValue> absurd = node_.try_call({"SELECT", "2000000000"});
  if (!absurd) return absurd.error();
  hides_databases_ = !absurd->is_error() || has_code(*absurd, "NOPERM");
  for (SourceDatabase database = 0; !hides_databases_ && database < limits::kProbedDatabasesMax; ++database) {
    const Result<bool> selected = select(database);
    if (!selected || !*selected) return selected ? Result<void>() : selected.error();
    const Result<ReplyValue> size = node_.try_call({"DBSIZE"});
    if (!size) return size.error();
    if (size->is_error() || size->integer > 0)
      databases_[database] = static_cast<std::uint64_t>(size->integer);
  }
  return {};
}

Result<void> KeyReader::keep_connected() {
  if (!node_.connection().is_closed()) return {};
  Result<RedisNode> node = source_->connect(node_.address());
  const Result<RedisInfo> info = node ? node->info() : node.error();
  if (!info) return info.error();
  if (info->text("run_id") != info_.text("run_id") || info->text("role") != info_.text("role"))
    return Error{
        fmt::format("{} has restarted or changed its role: repeat the command", node_.address().text())};
  node_ = std::move(*node);
  database_ = 0;
  return {};
}

std::map<SourceDatabase, std::uint64_t> KeyReader::databases(const Selection& selection,
                                                             Progress& progress) const {
  std::map<SourceDatabase, std::uint64_t> databases = databases_;
  databases.try_emplace(0);
  for (const SourceDatabase named : selection.named_databases()) databases.try_emplace(named);
  std::erase_if(databases,
                [&](const auto& one) { return one.first == kOneRedisSource || !selection.takes(one.first); });
  if (hides_databases_ && !selection.chooses_databases()) {
    progress.warn(fmt::format(
        "{} does not say which databases have keys, so only database 0 and those of --database are read",
        node_.address().text()));
  }
  return databases;
}

Result<bool> KeyReader::select(SourceDatabase database) {
  if (const Result<void> connected = keep_connected(); !connected) return connected.error();
  if (database == database_) return true;
  const Result<ReplyValue> reply = node_.try_call({"SELECT", std::to_string(database)});
  if (!reply) return reply.error();
  const bool may_have_keys =
      databases_.contains(database) || (!info_.has_keyspace() && has_code(*reply, "NOPERM"));
  if (reply->is_error() && may_have_keys) return node_.refusal("SELECT", *reply);
  if (!reply->is_error()) database_ = database;
  return !reply->is_error();
}

Result<void> KeyReader::scan(SourceDatabase database, const std::function<Result<void>(Keys)>& visit) {
  std::string cursor = "0";
  do {
    const Result<bool> selected = select(database);
    if (!selected || !*selected) return selected ? Result<void>() : selected.error();
    Result<ReplyValue> reply = node_.call({"SCAN", cursor, "COUNT", std::to_string(limits::kScanKeys)});
    if (!reply) return reply.error();
    if (reply->elements.size() != 2) return node_.refusal("SCAN", *reply);
    cursor = reply->elements[0].text;
    Keys keys;
    for (ReplyValue& key : reply->elements[1].elements) keys.push_back(std::move(key.text));
    if (Result<void> visited = visit(std::move(keys)); !visited) return visited;
  } while (cursor != "0");
  return {};
}

Result<KeyReader::Keys> KeyReader::missing_keys(SourceDatabase database, Keys keys) {
  const Result<bool> selected = select(database);
  if (!selected) return selected.error();
  if (!*selected) return keys;
  for (const std::string& key : keys) node_.connection().send({"EXISTS", key});
  Keys absent;
  for (std::string& key : keys) {
    const Result<ReplyValue> reply = node_.receive();
    if (!reply) return reply.error();
    if (reply->is_error()) return node_.refusal("EXISTS", *reply);
    if (reply->integer == 0) absent.push_back(std::move(key));
  }
  return absent;
}

Result<StreamMark> KeyReader::end_of_stream() {
  const Result<RedisInfo> info = node_.info();
  if (!info) return info.error();
  return StreamMark{info->replication_id(), info->number("master_repl_offset")};
}

Result<void> KeyReader::print_documents(
    SourceDatabase database, const Keys& keys,
    const std::function<void(const std::string&, const ReplyValue&)>& visit) {
  const Result<bool> selected = select(database);
  if (!selected || !*selected) return selected ? Result<void>() : selected.error();
  for (const std::string& key : keys) node_.connection().send({"JSON.GET", key, "."});
  for (const std::string& key : keys) {
    const Result<ReplyValue> reply = node_.receive();
    if (!reply) return reply.error();
    visit(key, *reply);
  }
  return {};
}

// Returns the memory that each key takes. If the node refuses MEMORY USAGE, all sizes are 0, so that every
// key is read with DUMP.
Result<std::vector<std::uint64_t>> KeyReader::sizes_of(std::span<const std::string> keys) {
  std::vector<std::uint64_t> sizes(keys.size());
  if (!reports_sizes_) return sizes;
  for (const std::string& key : keys) node_.connection().send({"MEMORY", "USAGE", key});
  for (std::uint64_t& size : sizes) {
    const Result<ReplyValue> reply = node_.receive();
    if (!reply) return reply.error();
    reports_sizes_ = reports_sizes_ && !reply->is_error();
    size = static_cast<std::uint64_t>(std::max<std::int64_t>(reply->integer, 0));
  }
  return sizes;
}

Result<void> KeyReader::read(SourceDatabase database, std::span<const std::string> keys, RecordSink& sink) {
  const Result<bool> selected = select(database);
  if (!selected || !*selected) return selected ? Result<void>() : selected.error();
  const Result<std::vector<std::uint64_t>> sizes = sizes_of(keys);
  if (!sizes) return sizes.error();
  for (std::size_t first = 0; first < keys.size();) {
    std::size_t end = first;
    for (std::uint64_t bytes = 0; end < keys.size() && (*sizes)[end] <= limits::kDumpedKeyBytesMax &&
                                  bytes < limits::kDumpPipelineBytes;)
      bytes += (*sizes)[end++];
    Result<void> done = end > first ? dump(keys.subspan(first, end - first), sink)
                                    : read_large(keys[first], (*sizes)[first], sink);
    if (!done) return done;
    first = std::max(end, first + 1);
  }
  return {};
}

void KeyReader::ask_for_deadline(std::string_view key) {
  node_.connection().send({has_exact_deadlines_ ? "PEXPIRETIME" : "PTTL", key});
}

Result<std::optional<UnixMs>> KeyReader::receive_deadline() {
  const Result<ReplyValue> reply = node_.receive();
  if (!reply) return reply.error();
  if (reply->is_error()) return node_.refusal("to tell a deadline", *reply);
  if (reply->integer < 0) return reply->integer == -1 ? std::optional(kNoDeadline) : std::nullopt;
  const UnixMs base = has_exact_deadlines_ ? 0 : tasks_->wall_ms() + clock_.ahead();
  return std::optional(base +
                       std::clamp<UnixMs>(reply->integer, 1, std::numeric_limits<UnixMs>::max() - base));
}

Result<void> KeyReader::dump(std::span<const std::string> keys, RecordSink& sink) {
  for (const std::string& key : keys) {
    node_.connection().send({"DUMP", key});
    ask_for_deadline(key);
  }
  for (const std::string& key : keys) {
    const Result<ReplyValue> payload = node_.connection().receive(limits::kMasterSilenceMax);
    if (!payload) return payload.error();
    if (payload->is_error()) return node_.refusal("DUMP", *payload);
    const Result<std::optional<UnixMs>> deadline = receive_deadline();
    if (!deadline) return deadline.error();
    const std::optional<UnixMs>& at = *deadline;
    if (payload->is_null() || !at) continue;
    if (const Result<void> read =
            read_dump(payload->text, {.database = database_, .key = key, .deadline = *at}, sink);
        !read)
      return Error{
          fmt::format("key '{}' of {}: {}", printable(key), node_.address().text(), read.error().message)};
  }
  return {};
}

Result<void> KeyReader::read_large(const std::string& key, std::uint64_t bytes, RecordSink& sink) {
  const Result<ReplyValue> name = node_.call({"TYPE", key});
  if (!name) return name.error();
  const std::optional<ValueType> type = type_with_ranges(name->text);
  // Only DUMP includes the expiry times of hash fields.
  if (!type || (type == ValueType::kHash && info_.has_field_deadlines())) return dump({&key, 1}, sink);
  ask_for_deadline(key);
  const Result<std::optional<UnixMs>> deadline = receive_deadline();
  if (!deadline) return deadline.error();
  const std::optional<UnixMs>& at = *deadline;
  return at ? read_in_ranges(node_, {.database = database_, .key = key, .type = *type, .deadline = *at},
                             bytes, sink)
            : Result<void>();
}

Result<std::vector<std::string>> KeyReader::libraries(const Selection& selection, Progress& progress) {
  if (const Result<void> connected = keep_connected(); !connected) return connected.error();
  const Result<ReplyValue> reply = node_.try_call({"FUNCTION", "DUMP"});
  if (!reply) return reply.error();
  if (!reply->is_error()) return dumps::read_libraries(reply->text);
  // INFO counts the libraries. If it does not, a refusal for lack of rights is the only sign that the node
  // supports functions.
  const std::string count = info_.text("number_of_libraries");
  if (count.empty() ? !has_code(*reply, "NOPERM") : count == "0") return std::vector<std::string>();
  const std::string refusal = node_.refusal("FUNCTION DUMP", *reply).message;
  if (!selection.skips(IncompatibilityKind::kFunction))
    return Error{refusal + ". Allow that command, or leave the functions out with --skip function"};
  progress.warn(refusal + "; its functions are left out");
  return std::vector<std::string>();
}

}  // namespace ringhold::transfer
