#include "cluster/topology/cluster_settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cluster/topology/topology.h"
#include "common/base/limits.h"
#include "common/base/text.h"

namespace ringhold {

namespace {

std::uint32_t count_staying_shards(const Topology& topology) {
  const auto stays = [](const Shard& shard) { return !shard.leaves; };
  return std::max(1U, static_cast<std::uint32_t>(std::ranges::count_if(topology.shards, stays)));
}

std::optional<std::uint64_t> memory_in(const SettingValues& values) {
  const std::string* text = find_setting(values, kMaxMemorySetting);
  if (text == nullptr) return std::nullopt;
  return static_cast<std::uint64_t>(parse_int64(*text).value());
}

// Removes the text up to the first `end` from `text`, and returns it.
std::string_view take_until(std::string_view& text, char end) {
  const std::string_view taken = text.substr(0, text.find(end));
  text.remove_prefix(std::min(taken.size() + 1, text.size()));
  return taken;
}

// `line` is a name, a space and a value.
bool read_setting(std::string_view line, SettingValues& values) {
  const std::string_view name = take_until(line, ' ');
  if (line != kDefaultSetting) {
    if (name == kMaxMemorySetting && parse_int64(line).value_or(-1) < 0) return false;
    if (name == kEvictionSetting && !parse_eviction_policy(line)) return false;
  }
  return !name.empty() && values.emplace(name, line).second;
}

bool read_settings_line(std::string_view line, ClusterSettings& settings) {
  const std::string_view kind = take_until(line, ' ');
  if (kind == "set") return read_setting(line, settings.values);
  const std::string_view first = take_until(line, ' ');
  if (kind == "shard") return read_setting(line, settings.of_shards[std::string(first)]);
  const std::int64_t number = parse_int64(first).value_or(0);
  if (kind == "change" && number > 0) {
    settings.change = static_cast<std::uint64_t>(number);
    return true;
  }
  const std::int64_t fewest = parse_int64(line).value_or(0);
  if (kind != "memory-shards" || fewest < 1 || fewest > number ||
      std::cmp_greater(number, limits::kShardsMax))
    return false;
  settings.memory_shards = static_cast<std::uint32_t>(number);
  settings.fewest_shards = static_cast<std::uint32_t>(fewest);
  return true;
}

}  // namespace

SettingValues ClusterSettings::of_shard(std::string_view shard, std::uint64_t machine_bytes) const {
  SettingValues own = values;
  if (const std::optional<std::uint64_t> total = memory_in(values)) {
    const auto part = [&total](std::uint32_t shards) { return (*total + shards - 1) / shards; };
    const std::uint64_t raised = part(fewest_shards);
    own[kMaxMemorySetting] = std::to_string(
        std::max(part(memory_shards), machine_bytes == 0 ? raised : std::min(raised, machine_bytes)));
  }
  if (const auto found = of_shards.find(shard); found != of_shards.end()) {
    for (const auto& [name, value] : found->second) own[name] = value;
  }
  return own;
}

std::string ClusterSettings::encode() const {
  if (empty()) return {};
  std::string text = fmt::format("change {}\nmemory-shards {} {}\n", change, memory_shards, fewest_shards);
  for (const auto& [name, value] : values) text += fmt::format("set {} {}\n", name, value);
  for (const auto& [shard, own] : of_shards) {
    for (const auto& [name, value] : own) text += fmt::format("shard {} {} {}\n", shard, name, value);
  }
  return text;
}

Result<ClusterSettings> ClusterSettings::decode(std::string_view text) {
  if (text.size() > kSettingsBytesMax) return Error{"the settings are too long"};
  ClusterSettings settings;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view line = take_until(rest, '\n');
    if (!read_settings_line(line, settings))
      return Error{fmt::format("the setting '{}' is invalid", printable(line))};
  }
  if (settings.encode() != text) return Error{"the settings are incomplete, or out of order"};
  return settings;
}

ClusterSettings changed_settings(const Topology& topology, const SettingsChange& change) {
  ClusterSettings next = topology.settings;
  const SettingValues present = next.of_shard(change.shard, 0);
  for (const auto& [name, value] : change.values) {
    if (change.keeps_set_values && present.contains(name)) continue;
    if (is_memory_setting(name) && !change.shard.empty()) {
      next.of_shards[change.shard][name] = value;
      continue;
    }
    next.values[name] = value;
    for (auto& [shard, own] : next.of_shards) own.erase(name);
    if (name == kMaxMemorySetting) next.memory_shards = next.fewest_shards = count_staying_shards(topology);
  }
  std::erase_if(next.of_shards, [](const auto& item) { return item.second.empty(); });
  if (next != topology.settings) ++next.change;
  return next;
}

// No shard's limit ever falls by an edit, because the shard would evict keys that were about to move.
void fit_settings_to_shards(Topology& next, const Topology& before) {
  ClusterSettings fitted = next.settings;
  fitted.fewest_shards = std::min(fitted.fewest_shards, count_staying_shards(next));
  // A new shard does not inherit the settings of an earlier one with the same name.
  std::erase_if(fitted.of_shards, [&](const auto& item) {
    return next.find_shard(item.first) == nullptr || before.find_shard(item.first) == nullptr;
  });
  if (fitted == next.settings) return;
  ++fitted.change;
  next.settings = std::move(fitted);
}

std::optional<std::uint64_t> stated_memory(const Topology& topology) {
  const ClusterSettings& settings = topology.settings;
  if (settings.fewest_shards != settings.memory_shards) return std::nullopt;
  std::uint64_t sum = 0;
  for (const Shard& shard : topology.shards) {
    if (shard.leaves) continue;
    const std::optional<std::uint64_t> bytes = memory_in(settings.of_shard(shard.name, 0));
    if (bytes.value_or(0) == 0) return bytes;
    sum = std::min<std::uint64_t>(sum + *bytes, INT64_MAX);
  }
  return sum;
}

std::optional<EvictionPolicy> stated_eviction(const Topology& topology) {
  EvictionPolicy most = EvictionPolicy::kNone;
  for (const Shard& shard : topology.shards) {
    const SettingValues values = topology.settings.of_shard(shard.name, 0);
    const std::string* name = find_setting(values, kEvictionSetting);
    if (name == nullptr) return std::nullopt;
    most = std::max(most, parse_eviction_policy(*name).value());
  }
  return most;
}

}  // namespace ringhold
