#include "proxy/proxy_settings.h"

#include "common/base/text.h"
#include "common/process/shard_parameters.h"

namespace ringhold {

namespace {

std::string shown_memory(const Topology& topology, std::uint64_t reported) {
  const std::uint64_t sum = stated_memory(topology).value_or(reported);
  const std::string* set = find_setting(topology.settings.values, kMaxMemorySetting);
  if (set == nullptr) return std::to_string(sum);
  // The part of each shard is rounded up.
  const auto total = static_cast<std::uint64_t>(parse_int64(*set).value());
  return std::to_string(sum >= total && sum - total < topology.shards.size() ? total : sum);
}

}  // namespace

std::string ProxySettings::get(const std::string& name, const Topology* topology,
                               const StoreFigures& reported) const {
  if (name == kMaxMemorySetting)
    return topology != nullptr ? shown_memory(*topology, reported.max_memory) : "0";
  if (name == kEvictionSetting) {
    const std::optional<EvictionPolicy> stated =
        topology != nullptr ? stated_eviction(*topology) : std::nullopt;
    return std::string(
        name_of(stated.value_or(parse_eviction_policy(reported.eviction).value_or(EvictionPolicy::kNone))));
  }
  const bool is_stored = topology != nullptr && topology->settings.values.contains(name);
  const std::string* value = find_setting(is_stored ? topology->settings.values : of_leaders_, name);
  return value != nullptr ? *value : default_shard_settings().at(name);
}

void ProxySettings::record(const SettingValues& values) {
  for (const auto& [name, value] : values) of_leaders_[name] = value;
}

bool may_give_room(const Topology& before, const Topology& now) {
  const std::uint64_t limit = stated_memory(now).value_or(0);
  const std::uint64_t earlier = stated_memory(before).value_or(0);
  const std::optional<EvictionPolicy> eviction = stated_eviction(now);
  return limit == 0 || (earlier != 0 && limit > earlier) ||
         (eviction != stated_eviction(before) && eviction != EvictionPolicy::kNone);
}

}  // namespace ringhold
