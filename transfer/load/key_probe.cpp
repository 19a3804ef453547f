#include "transfer/load/key_probe.h"

#include <algorithm>

#include "common/base/limits.h"

namespace ringhold::transfer {

namespace {

// The limits of one batch of lookups. A shard reads the value of each requested key, and its clients wait
// meanwhile.
constexpr std::size_t kProbedKeysMax = 1000;
constexpr std::uint64_t kProbedBytesMax = 4 * limits::kMiB;

}  // namespace

void KeyProbe::Sums::add(std::uint64_t bytes, std::int64_t old_bytes) {
  taken += bytes;
  growth += static_cast<std::int64_t>(bytes) - old_bytes;
  peak = std::max(peak, growth);
}

void KeyProbe::take(const Record& record, Database database, std::size_t shard, std::uint64_t bytes) {
  if (target_.shards[shard].status.keys[database.number] == 0) return sums_[shard].add(bytes, 0);
  NamedKey key{database, std::string(record.key)};
  if (!record.is_last) {
    bytes_of_split_values_[key] += bytes;
    return;
  }
  if (const auto before = bytes_of_split_values_.extract(key)) bytes += before.mapped();
  pending_bytes_ += key.name.size() + bytes;
  pending_[{shard, database}].push_back({database, std::move(key.name), bytes});
  if (++pending_keys_ >= kProbedKeysMax || pending_bytes_ >= kProbedBytesMax) look_up_pending();
}

Result<ExistingKeys> KeyProbe::finish() {
  look_up_pending();
  if (!lookup_result_) return lookup_result_.error();
  return std::move(existing_keys_);
}

void KeyProbe::look_up_pending() {
  for (const auto& [place, keys] : pending_) {
    if (lookup_result_) lookup_result_ = look_up(place.first, keys);
  }
  pending_.clear();
  pending_keys_ = 0;
  pending_bytes_ = 0;
}

Result<void> KeyProbe::look_up(std::size_t shard, const std::vector<ExistingKeys::Key>& keys) {
  ShardLink& link = links_.try_emplace(shard, cluster_, target_.shards[shard].name).first->second;
  const bool tells_bytes = target_.shards[shard].info.level >= kLevelOfCompleteExports;
  const std::string database = std::to_string(keys.front().database.number) + (tells_bytes ? "+" : "");
  std::vector<std::string_view> words = {"LOAD", "DIGEST", link.shard().id, database};
  for (const ExistingKeys::Key& key : keys) words.emplace_back(key.name);
  const Result<ReplyValue> reply = link.call(words);
  if (!reply) return reply.error();
  if (reply->elements.size() != keys.size()) return explain(*reply, link.shard());
  for (std::size_t at = 0; at < keys.size(); ++at) {
    const std::vector<ReplyValue>& about = reply->elements[at].elements;
    sums_[shard].add(keys[at].bytes, about.size() > 2 ? about[2].integer : 0);
    if (about.empty()) continue;
    existing_keys_.add(keys[at].database, keys[at].name, keys[at].bytes);
    sums_[shard].found += keys[at].bytes;
  }
  return {};
}

}  // namespace ringhold::transfer
