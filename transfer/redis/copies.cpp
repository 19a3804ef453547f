#include "transfer/redis/copies.h"

#include <fmt/format.h>

#include <utility>

#include "common/base/checksum.h"
#include "common/base/text.h"
#include "transfer/files/json_exactness.h"

namespace ringhold::transfer {

namespace {

DatabaseSet databases_filled_by_job(const TargetShard& shard) {
  const std::optional<LoadJob>& job = shard.job;
  return job && job->is_open() && job->phase != LoadPhase::kBegun ? job->spec.databases : DatabaseSet();
}

Result<std::uint64_t> copied_keys_in(Cluster& cluster, const Target& target, const SlotSet& slots) {
  std::uint64_t count = 0;
  const auto visit = [&](const std::vector<std::string>& keys) {
    for (const std::string& key : keys) count += slots[slot_of(key).value] ? 1U : 0U;
    return Result<void>();
  };
  Result<void> scanned;
  for (const TargetShard& shard : target.shards) {
    ShardLink link(cluster, shard.name);
    databases_filled_by_job(shard).for_each([&](Database database) {
      if (scanned && shard.status.keys[database.number] > 0) scanned = scan_shard(link, database, visit);
    });
  }
  if (!scanned) return scanned.error();
  return count;
}

}  // namespace

Result<RdbSummary> MastersSink::read_copy(std::size_t master, Spool& copy) {
  master_ = master;
  has_read_first_ = has_read_first_ || master == 0;
  std::uint64_t offset = 0;
  const auto read = [&] {
    inner().advance(bytes_read_ + offset, total_bytes_);
    Result<std::string> bytes = copy.read(offset);
    if (bytes) offset += bytes->size();
    return bytes;
  };
  Result<RdbSummary> summary =
      read_rdb(read, *this, "the copy from " + source_.address(master).text() + ", ");
  bytes_read_ += copy.size();
  return summary;
}

Result<void> MastersSink::take(const Record& record) {
  if (record.type == ValueType::kJson && has_huge_integer(record.items.front())) has_huge_integers_ = true;
  const SlotSet* slots = source_.slots(master_);
  if (slots == nullptr || (*slots)[slot_of(record.key).value]) return inner().take(record);
  return Error{fmt::format("{} has the key '{}' of another master's slot: {}",
                           source_.address(master_).text(), printable(record.key),
                           resharding_error().message)};
}

Result<void> MastersSink::take_library(std::string_view code) {
  const bool is_new = library_checksums_.insert(checksum(code)).second;
  if (master_ == 0) return inner().take_library(code);
  if (!is_new || !has_read_first_) return {};
  return inner().take_incompatible(0, code.substr(0, code.find('\n')),
                                   library_of_other_master(source_, master_));
}

Incompatibility library_of_other_master(const RedisSource& source, std::size_t master) {
  return {IncompatibilityKind::kFunction,
          fmt::format("{} has it, but functions come from {}, which has other ones",
                      source.address(master).text(), source.address(0).text())};
}

std::uint64_t copied_keys(const Target& target) {
  std::uint64_t keys = 0;
  for (const TargetShard& shard : target.shards)
    databases_filled_by_job(shard).for_each(
        [&](Database database) { keys += shard.status.keys[database.number]; });
  return keys;
}

Result<void> check_not_emptied(Cluster& cluster, const Target& target, const SlotSet* slots,
                               std::uint64_t keys) {
  Result<std::uint64_t> present = copied_keys(target);
  if (slots != nullptr && *present > 2 * keys) present = copied_keys_in(cluster, target, *slots);
  if (!present) return present.error();
  if (*present <= 2 * keys) return {};
  return Error{fmt::format(
      "the source now has {} where the cluster has {}, less than half: it may have restarted empty, so the "
      "cluster's "
      "keys were kept. To use them, say `ringhold import --finish --force`; to take the source as it is, say "
      "`ringhold import --abort` and import again",
      counted(keys, "key"), counted(*present, "key"))};
}

Result<void> check_all_left_out_are_known(const Contents& contents) {
  if (contents.has_all_left_out) return {};
  return Error{
      fmt::format("an import that follows can leave out at most {}: narrow it with --match or --database",
                  counted(limits::kIncompatibleKeysKeptMax, "key"))};
}

Result<void> scan_shard(ShardLink& link, Database database,
                        const std::function<Result<void>(std::vector<std::string>)>& visit) {
  std::string cursor = "0";
  do {
    Result<ReplyValue> reply =
        link.call({"LOAD", "SCAN", link.shard().id, std::to_string(database.number), cursor});
    if (!reply) return reply.error();
    if (reply->elements.empty()) return explain(*reply, link.shard());
    cursor = reply->elements.front().text;
    std::vector<std::string> keys;
    for (std::size_t at = 1; at < reply->elements.size(); ++at)
      keys.push_back(std::move(reply->elements[at].text));
    if (Result<void> visited = visit(std::move(keys)); !visited) return visited;
  } while (cursor != "0");
  return {};
}

}  // namespace ringhold::transfer
