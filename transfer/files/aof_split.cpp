#include "transfer/files/aof_split.h"

#include <algorithm>
#include <bit>
#include <numeric>

#include "common/base/checksum.h"
#include "common/command/command_table.h"
#include "transfer/files/aof_replay.h"
#include "transfer/files/redis_writes.h"

namespace ringhold::transfer {

namespace {

// Keys that one command uses together are grouped by hash bucket, and each bucket takes 4 bytes. Once half as
// many pairs of keys have been joined as there are buckets, most buckets end up in one group.
constexpr std::uint64_t kTieBucketsMin = 1U << 16U;
constexpr std::uint64_t kTieBucketsMax = 1U << 24U;

// A union-find structure over the hashes of key names.
class KeyGroups {
 public:
  KeyGroups(std::uint64_t log_bytes, std::uint64_t seed)
      : buckets_(std::clamp(std::bit_ceil(log_bytes / 4), kTieBucketsMin, kTieBucketsMax)), seed_(seed) {}

  std::uint32_t group_of(std::string_view key) {
    auto at = static_cast<std::uint32_t>(checksum(key, seed_) & (buckets_ - 1));
    while (!parents_.empty() && parents_[at] != at) {
      parents_[at] = parents_[parents_[at]];
      at = parents_[at];
    }
    return at;
  }

  void tie(std::string_view one, std::string_view other) {
    if (parents_.empty()) {
      parents_.resize(buckets_);
      std::iota(parents_.begin(), parents_.end(), 0U);
    }
    const std::uint32_t first = group_of(one);
    const std::uint32_t second = group_of(other);
    parents_[std::max(first, second)] = std::min(first, second);
  }

 private:
  std::uint64_t buckets_;
  std::uint64_t seed_;
  std::vector<std::uint32_t> parents_;  // Empty until the first two keys are joined.
};

// Returns the number of arguments per key for a command that can be split by key, and 0 for other commands.
std::size_t words_per_key(const CommandRow* row) {
  if (row == nullptr) return 0;
  return row->id == CommandId::kMset                                   ? 2
         : row->id == CommandId::kDel || row->id == CommandId::kUnlink ? 1
                                                                       : 0;
}

class TieFinder final : public AofSink {
 public:
  explicit TieFinder(KeyGroups& groups) : groups_(groups) {}

  Result<void> take(const Record& /*record*/) override { return {}; }
  Result<void> take_library(std::string_view /*code*/) override { return {}; }
  Result<void> take_incompatible(SourceDatabase /*database*/, std::string_view /*key*/,
                                 const Incompatibility& /*cause*/) override {
    return {};
  }
  Result<void> take_command(SourceDatabase /*database*/, CommandWords words) override {
    const CommandRow* const row = find_command_row(words);
    if (row == nullptr || words_per_key(row) > 0) return {};
    if (is_script(*row)) obstacle_ = "it has scripts, which may use any key";
    if (row->keys.patterns && has_sort_pattern(words))
      obstacle_ = "it has SORT with patterns, which may read any key";
    find_command_keys(words, positions_);
    for (std::size_t i = 1; i < positions_.size(); ++i)
      groups_.tie(words[positions_[0]], words[positions_[i]]);
    return {};
  }

  std::string_view obstacle() const { return obstacle_; }

 private:
  KeyGroups& groups_;
  std::string_view obstacle_;
  std::vector<std::uint32_t> positions_;
};

class Distributor final : public AofSink {
 public:
  Distributor(KeyGroups& groups, const Split& split)
      : groups_(groups), partitions_(split.partitions), has_keys_(partitions_.size()) {}

  Result<void> take(const Record& record) override { return partition_of(record.key).take(record); }
  Result<void> take_library(std::string_view code) override {
    return partitions_.front()->take_library(code);
  }
  Result<void> take_incompatible(SourceDatabase database, std::string_view key,
                                 const Incompatibility& cause) override {
    return partition_of(key).take_incompatible(database, key, cause);
  }
  Result<void> take_command(SourceDatabase database, CommandWords words) override {
    const CommandRow* const row = find_command_row(words);
    if (const std::size_t step = words_per_key(row); step > 0) return split_command(database, words, step);
    find_command_keys(words, positions_);
    if (!positions_.empty()) return partition_of(words[positions_.front()]).take_command(database, words);
    const bool is_for_all =
        row == nullptr || row->id == CommandId::kFlushall || row->id == CommandId::kFlushdb;
    for (std::size_t i = 0; i < (is_for_all ? partitions_.size() : 1); ++i) {
      if (Result<void> taken = partitions_[i]->take_command(database, words); !taken) return taken;
    }
    return {};
  }

  bool has_spread_keys() const { return std::count(has_keys_.begin(), has_keys_.end(), true) > 1; }

 private:
  PartitionFile& partition_of(std::string_view key) {
    const std::size_t index = groups_.group_of(key) % partitions_.size();
    has_keys_[index] = true;
    return *partitions_[index];
  }

  Result<void> split_command(SourceDatabase database, CommandWords words, std::size_t step) {
    for (std::size_t at = 1; at < words.size(); at += step) {
      const std::string_view one[] = {words[0], words[at], words[at + step - 1]};
      Result<void> taken = partition_of(words[at]).take_command(database, CommandWords(one).first(1 + step));
      if (!taken) return taken;
    }
    return {};
  }

  KeyGroups& groups_;
  const std::vector<std::unique_ptr<PartitionFile>>& partitions_;
  std::vector<bool> has_keys_;
  std::vector<std::uint32_t> positions_;
};

}  // namespace

Result<Split> split_aof(Tasks& tasks, AofLog& log, const SplitOptions& options,
                        const OnProgress& on_progress) {
  constexpr double kFirstPassShare = 0.25;
  KeyGroups groups(log.bytes(), options.seed);
  TieFinder ties(groups);
  Result<void> done =
      log.read(ties, AofLog::Part::kCommands, [&](double part) { on_progress(kFirstPassShare * part); });
  if (!done) return done.error();
  if (!ties.obstacle().empty()) return Split{.obstacle = std::string(ties.obstacle())};

  Split split;
  while (split.partitions.size() < options.partitions) {
    auto file = PartitionFile::create(tasks, options.path_prefix + std::to_string(split.partitions.size()));
    if (!file) return file.error();
    split.partitions.push_back(std::move(*file));
  }
  Distributor distributor(groups, split);
  done = log.read(distributor, AofLog::Part::kAll,
                  [&](double part) { on_progress(kFirstPassShare + (1 - kFirstPassShare) * part); });
  for (const auto& partition : split.partitions) {
    if (done) done = partition->finish();
  }
  if (!done) return done.error();
  if (!distributor.has_spread_keys()) return Split{.obstacle = std::string(kTiedKeysObstacle)};
  return split;
}

}  // namespace ringhold::transfer
