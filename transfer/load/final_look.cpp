#include "transfer/load/final_look.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "common/base/text.h"
#include "transfer/base/times.h"
#include "transfer/load/key_probe.h"

namespace ringhold::transfer {

namespace {

// A shard whose free memory is less than this part of its --max-memory may have evicted keys.
constexpr std::uint64_t kNearlyFullPart = 8;
// A key that expires this soon may be gone by the time that it is looked up.
constexpr UnixMs kLookupMarginMs = 60'000;

// Asks the shards for each key of the source that cannot have expired.
class MissingKeys final : public RecordSink {
 public:
  MissingKeys(Cluster& cluster, const Target& target, const Delivery& delivery)
      : tasks_(cluster.tasks()), target_(target), delivery_(delivery), probe_(cluster, target) {}

  Result<void> take(const Record& record) override {
    if (!record.is_last || record.has_field_deadlines ||
        !delivery_.selection.takes(record.database, record.key))
      return {};
    const std::optional<Database> database = delivery_.selection.target_of(record.database);
    if (!database || !target_.layout.has_owner(*database) ||
        delivery_.contents.left_out.contains({record.database, std::string(record.key)}))
      return {};
    const std::size_t shard = target_.layout.owner(record.key, *database);
    const UnixMs soon = tasks_.wall_ms() + target_.shards[shard].clock.ahead() + kLookupMarginMs;
    if (record.deadline != kNoDeadline && record.deadline <= soon - delivery_.deadlines_later_by) return {};
    ++asked_;
    probe_.take(record, *database, shard, 0);
    return {};
  }
  Result<void> take_library(std::string_view /*code*/) override { return {}; }
  Result<void> take_incompatible(SourceDatabase /*database*/, std::string_view /*key*/,
                                 const Incompatibility& /*cause*/) override {
    return {};
  }
  void advance(std::uint64_t /*done*/, std::uint64_t /*total*/) override { tasks_.yield_if_due(); }

  Result<std::uint64_t> count() {
    const Result<ExistingKeys> found = probe_.finish();
    if (!found) return found.error();
    return asked_ - found->count();
  }

 private:
  Tasks& tasks_;
  const Target& target_;
  const Delivery& delivery_;
  KeyProbe probe_;
  std::uint64_t asked_ = 0;
};

Result<void> look_up_merged_keys(Cluster& cluster, const Target& now, const Delivery& delivery) {
  const auto full = std::ranges::find_if(now.shards, [](const TargetShard& shard) {
    const std::uint64_t most = shard.info.memory_bytes_max;
    return most != 0 && shard.info.used_bytes > most - most / kNearlyFullPart;
  });
  if (full == now.shards.end()) return {};
  const Result<std::uint64_t> missing = count_missing_keys(cluster, now, delivery);
  if (!missing) return missing.error();
  if (*missing == 0) {
    const std::uint64_t before = delivery.evictions.value_or(0);
    const std::uint64_t after = delivery.evictions ? count_evictions(cluster, now).value_or(0) : 0;
    if (after <= before) return {};
    return Error{
        fmt::format("the cluster has evicted {} during the merge, and shard '{}' is full: raise its "
                    "--max-memory (CONFIG SET maxmemory)",
                    counted(after - before, "key"), full->name.name)};
  }
  return Error{fmt::format(
      "the cluster lacks {} of the source, and shard '{}' is full enough to evict: raise its --max-memory "
      "(CONFIG SET maxmemory)",
      counted(*missing, "key"), full->name.name)};
}

// Expired keys are counted until a shard has reclaimed them, so a count does not reveal a clock that has
// jumped.
Result<void> check_clocks_held(const Target& now, const Delivery& delivery, UnixMs elapsed) {
  const LifeSpans& spans = delivery.contents.life_spans;
  for (const TargetShard& before : delivery.before.shards) {
    for (const TargetShard& shard : now.shards) {
      const UnixMs jump = shard.name.id == before.name.id ? shard.clock.ahead_of(before.clock) : 0;
      if (jump > 0 && spans.outliving(elapsed + jump) < spans.outliving(elapsed))
        return Error{fmt::format("the clock of shard '{}' has jumped ahead by {}, so keys have expired early",
                                 shard.name.name, format_period(std::chrono::milliseconds(jump)))};
    }
  }
  return {};
}

}  // namespace

std::optional<std::uint64_t> count_evictions(Cluster& cluster, const Target& target) {
  const auto has_limit = [](const TargetShard& shard) { return shard.info.memory_bytes_max != 0; };
  if (std::ranges::none_of(target.shards, has_limit)) return std::nullopt;
  const Result<std::string> stats =
      ShardLink(cluster, target.shards.front().name).call_for_text({"INFO", "stats"});
  constexpr std::string_view kField = "\nevicted_keys:";
  const std::size_t at = stats ? stats->find(kField) : std::string::npos;
  if (at == std::string::npos) return std::nullopt;
  const std::string_view rest = std::string_view(*stats).substr(at + kField.size());
  return parse_uint64(rest.substr(0, rest.find('\r')));
}

Result<std::uint64_t> count_missing_keys(Cluster& cluster, const Target& now, const Delivery& delivery) {
  MissingKeys sink(cluster, now, delivery);
  if (const Result<void> read = delivery.read(sink); !read) return read.error();
  return sink.count();
}

Result<void> check_delivered(Cluster& cluster, const Target& now, const LoadSpec& job,
                             const Delivery& delivery) {
  const auto passed =
      std::chrono::duration_cast<std::chrono::milliseconds>(cluster.tasks().now() - delivery.counted_at);
  const UnixMs elapsed = (passed + 2 * limits::kClockTolerance).count();
  if (Result<void> held = check_clocks_held(now, delivery, elapsed); !held) return held;
  if (job.mode != LoadMode::kClose) return look_up_merged_keys(cluster, now, delivery);
  std::uint64_t found = 0;
  std::uint64_t overwritten = 0;
  for (const TargetShard& shard : now.shards) {
    std::uint64_t keys = 0;
    job.databases.for_each([&](Database database) { keys += shard.status.keys[database.number]; });
    found += keys;
    if (delivery.may_repeat_keys && shard.job)
      overwritten += shard.job->counts.keys - std::min(shard.job->counts.keys, keys);
  }
  const std::uint64_t expected = delivery.contents.life_spans.outliving(elapsed);
  if (found + overwritten >= expected) return {};
  return Error{fmt::format("the cluster has only {} of the source's {}", found, counted(expected, "key"))};
}

Result<void> check_can_serve(const Target& now, const LoadSpec& job) {
  for (const TargetShard& shard : now.shards) {
    const std::uint64_t most = shard.info.memory_bytes_max;
    bool has_keys = false;
    job.databases.for_each([&](Database one) { has_keys = has_keys || shard.status.keys[one.number] > 0; });
    if (job.mode == LoadMode::kClose && has_keys && most != 0 && shard.info.used_bytes > most)
      return Error{fmt::format("the memory of shard '{}' is full, with {}: raise it (CONFIG SET maxmemory)",
                               shard.name.name, format_bytes(shard.info.used_bytes))};
  }
  return {};
}

}  // namespace ringhold::transfer
