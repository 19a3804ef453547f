#include "transfer/load/memory_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "common/base/text.h"
#include "dataserver/backup/value_items.h"
#include "transfer/load/key_probe.h"

namespace ringhold::transfer {

namespace {

// Keys never take more than this multiple of FitCheck's estimate.
constexpr std::uint64_t kEstimateErrorFactor = 4;
// A shard fills its tables better than a series of scratch stores does. So this part of the memory of each
// full scratch store is not counted.
constexpr std::uint64_t kScratchSurplusPart = 32;

// Builds the keys in a scratch store, and adds up the growth of that store for each shard.
class MemoryMeter final : public RecordSink {
 public:
  MemoryMeter(Cluster& cluster, Progress& progress, const MemoryQuestion& question)
      : tasks_(cluster.tasks()),
        progress_(progress),
        question_(question),
        probe_(cluster, question.target),
        bytes_(question.target.shards.size()) {}

  Result<void> take(const Record& record) override {
    const Target& target = question_.target;
    if (!question_.selection.takes(record.database, record.key)) return {};
    const std::optional<Database> database = question_.selection.target_of(record.database);
    if (!database || !target.layout.has_owner(*database)) return {};
    const std::set<SourceKey>& left_out = question_.contents.left_out;
    if (!left_out.empty() && left_out.contains({record.database, std::string(record.key)})) return {};
    const std::size_t shard = target.layout.owner(record.key, *database);
    if (record.deadline != kNoDeadline &&
        record.deadline <= question_.now + target.shards[shard].clock.ahead())
      return {};
    renew_store_if_full(record.is_first);
    const auto before = static_cast<std::int64_t>(store_->live_bytes());
    build(record, *database);
    const std::int64_t growth = static_cast<std::int64_t>(store_->live_bytes()) - before;
    bytes_[shard] += growth;
    if (question_.merges)
      probe_.take(record, *database, shard, static_cast<std::uint64_t>(std::max<std::int64_t>(growth, 0)));
    return {};
  }
  Result<void> take_library(std::string_view /*code*/) override { return {}; }
  Result<void> take_incompatible(SourceDatabase /*database*/, std::string_view /*key*/,
                                 const Incompatibility& /*cause*/) override {
    return {};
  }
  void advance(std::uint64_t done, std::uint64_t total) override {
    progress_.advance(done, total);
    tasks_.yield_if_due();
  }

  // Returns the memory that each shard needs for its new keys.
  Result<std::vector<std::uint64_t>> finish() {
    if (const Result<ExistingKeys> found = probe_.finish(); !found) return found.error();
    std::vector<std::uint64_t> added;
    for (std::size_t shard = 0; shard < bytes_.size(); ++shard) {
      std::uint64_t bytes = static_cast<std::uint64_t>(std::max<std::int64_t>(bytes_[shard], 0));
      if (!question_.overwrites) bytes -= std::min(bytes, probe_.found_bytes(shard));
      if (has_filled_store_) bytes -= bytes / kScratchSurplusPart;
      if (question_.overwrites) bytes -= std::min(bytes, probe_.freed_bytes(shard));
      added.push_back(bytes);
    }
    return added;
  }

 private:
  // A value stays in one store unless it is much larger than the limit.
  void renew_store_if_full(bool is_between_values) {
    if (store_ != nullptr && store_->used_bytes() < limits::kScratchStoreBytes * (is_between_values ? 1 : 2))
      return;
    has_filled_store_ = store_ != nullptr;
    store_.reset();
    store_ = std::make_unique<Store>(StoreOptions{.value_bytes_max = limits::kStringBytesMax});
  }

  void build(const Record& record, Database database) {
    store_->select(database);
    const HashedKey key = store_->hash(record.key);
    Place place = store_->find(key, 0, Use::kWrite);
    if (record.type == ValueType::kString && record.is_first && record.is_last && record.items.size() == 1)
      return void(
          store_->set_string(key, place, StringValue::encode(record.items.front()), record.deadline, 0));
    // SCAN may return a key twice.
    if (place && record.is_first) store_->erase(key, place);
    items_.assign(record.items.begin(), record.items.end());
    // FitCheck has found the value sound. Only the rest of a stream whose beginning was in an earlier store
    // can fail here.
    if (!add_items(*store_, record.form(), record.key, items_, 0) || !record.is_last) return;
    place = store_->find(key, 0, Use::kWrite);
    if (place && record.deadline != kNoDeadline) store_->set_deadline(key, place, record.deadline);
  }

  Tasks& tasks_;
  Progress& progress_;
  const MemoryQuestion& question_;
  KeyProbe probe_;
  std::vector<std::int64_t> bytes_;  // By shard.
  std::unique_ptr<Store> store_;
  bool has_filled_store_ = false;
  std::vector<std::string> items_;  // A buffer that build() reuses.
};

std::uint64_t staying_bytes(const TargetShard& shard, DatabaseSet replaced) {
  std::uint64_t staying = shard.info.used_bytes;
  replaced.for_each(
      [&](Database database) { staying -= std::min(staying, shard.status.bytes[database.number]); });
  return staying;
}

}  // namespace

Result<void> check_memory(Cluster& cluster, Progress& progress, const MemoryQuestion& question) {
  const std::vector<TargetShard>& shards = question.target.shards;
  const auto lacks_room = [&](std::size_t index, std::uint64_t added) {
    const std::uint64_t most = shards[index].info.memory_bytes_max;
    return most != 0 && added > 0 && staying_bytes(shards[index], question.replaced) + added > most;
  };
  bool is_in_doubt = false;
  for (std::size_t index = 0; index < shards.size(); ++index)
    is_in_doubt = is_in_doubt || lacks_room(index, kEstimateErrorFactor * question.contents.bytes[index]);
  if (!is_in_doubt) return {};
  progress.begin("measuring");
  MemoryMeter meter(cluster, progress, question);
  if (Result<void> read = question.read(meter); !read) return read;
  const Result<std::vector<std::uint64_t>> added = meter.finish();
  if (!added) return added.error();
  for (std::size_t index = 0; index < shards.size(); ++index) {
    if (!lacks_room(index, (*added)[index])) continue;
    const TargetShard& shard = shards[index];
    return Error{fmt::format(
        "shard '{}' needs about {} and has --max-memory {}: raise it (CONFIG SET maxmemory), or add shards",
        shard.name.name, format_bytes(staying_bytes(shard, question.replaced) + (*added)[index]),
        format_bytes(shard.info.memory_bytes_max))};
  }
  return {};
}

}  // namespace ringhold::transfer
