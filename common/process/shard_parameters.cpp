#include "common/process/shard_parameters.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/eviction_policy.h"
#include "common/base/limits.h"
#include "common/base/text.h"

namespace ringhold {

namespace {

constexpr const char* kKeyEventsSetting = "notify-keyspace-events";

struct ShardParameter {
  const char* name;
  const char* old_name;  // The name before Redis 7, or null.
  const char* value;
  IntegerRange range = {};
  std::int64_t clamp = INT64_MAX;  // A larger value is accepted, and replaced by this one.
};
constexpr ShardParameter kShardParameters[] = {
    {"busy-reply-threshold", "lua-time-limit", "5000"},
    {"hash-max-listpack-entries", "hash-max-ziplist-entries", "512", {}, limits::kPackedItemsMax},
    {"hash-max-listpack-value", "hash-max-ziplist-value", "64", {}, limits::kPackedItemsMax},
    {"list-max-listpack-size", "list-max-ziplist-size", "-2", kListSizeRange},
    {kMaxMemorySetting, nullptr, "0"},
    {kEvictionSetting, nullptr, "allkeys-lru"},
    {kKeyEventsSetting, nullptr, "AKE"},
    {"set-max-intset-entries", nullptr, "512", {}, limits::kPackedItemsMax},
    {"set-max-listpack-entries", "set-max-ziplist-entries", "128", {}, limits::kPackedItemsMax},
    {"set-max-listpack-value", "set-max-ziplist-value", "64", {}, limits::kPackedItemsMax},
    {"stream-node-max-entries", nullptr, "100", {.min = 0, .max = UINT32_MAX}},
    {"tenant-script-time-limit", nullptr, "5000", kScriptTimeRange},
    {"zset-max-listpack-entries", "zset-max-ziplist-entries", "128", {}, limits::kPackedItemsMax},
    {"zset-max-listpack-value", "zset-max-ziplist-value", "64", {}, limits::kPackedItemsMax},
};

const ShardParameter* find_shard_parameter(std::string_view name) {
  const auto* found = std::ranges::find_if(kShardParameters, [name](const ShardParameter& one) {
    return equals_ignore_case(name, one.name) ||
           (one.old_name != nullptr && equals_ignore_case(name, one.old_name));
  });
  return found == std::end(kShardParameters) ? nullptr : found;
}

// Returns the value in the spelling in which it is stored. An error is the reason in Redis's words.
Result<std::string> stored_form(const ShardParameter& one, std::string_view text) {
  if (equals_ignore_case(text, kDefaultSetting)) return std::string(kDefaultSetting);
  std::string stored;
  const auto take_text = [&stored](std::string_view word) { stored = word; };
  const std::string_view name = one.name;
  ConfigParameter parser;
  if (name == kMaxMemorySetting) {
    parser = config_memory(one.name, {}, [&stored](std::uint64_t bytes) { stored = std::to_string(bytes); });
  } else if (name == kEvictionSetting) {
    parser =
        config_choice(one.name, {kEvictionPolicyNames.begin(), kEvictionPolicyNames.end()}, {}, take_text);
  } else if (name == kKeyEventsSetting) {
    parser = config_key_events({}, take_text);
  } else {
    parser = config_integer(one.name, one.range, {},
                            [&](std::int64_t value) { stored = std::to_string(std::min(value, one.clamp)); });
  }
  if (const Result<void> parsed = parser.set(text); !parsed) return parsed.error();
  return stored;
}

}  // namespace

const SettingValues& default_shard_settings() {
  static const SettingValues defaults = [] {
    SettingValues values;
    for (const ShardParameter& one : kShardParameters) values[one.name] = one.value;
    return values;
  }();
  return defaults;
}

void add_shard_parameters(ConfigTable& table,
                          const std::function<std::string(const std::string& name)>& get) {
  for (const ShardParameter& one : kShardParameters) {
    std::function<std::string()> shown = [get, &one] { return get(one.name); };
    if (std::string_view(one.name) == kKeyEventsSetting) shown = config_key_events(shown, {}).get;
    const auto check = [&one](std::string_view text) -> Result<void> {
      const Result<std::string> stored = stored_form(one, text);
      return stored ? Result<void>() : stored.error();
    };
    for (const char* name : {one.name, one.old_name}) {
      if (name != nullptr) table.add({.name = name, .get = shown, .set = check, .is_only_checked = true});
    }
  }
}

SettingValues shard_settings_in(ConfigTable& table, std::span<const std::string_view> names_and_values) {
  if (names_and_values.size() % 2 != 0) return {};
  SettingValues values;
  for (std::size_t i = 0; i < names_and_values.size(); i += 2) {
    const ShardParameter* one = find_shard_parameter(names_and_values[i]);
    if (one == nullptr) continue;
    Result<std::string> stored = stored_form(*one, names_and_values[i + 1]);
    if (!stored) return {};
    values[one->name] = std::move(*stored);
  }
  if (values.empty() || !table.check(names_and_values)) return {};
  return values;
}

bool are_safe_at_single_servers(const SettingValues& values) {
  return std::ranges::all_of(values, [](const auto& item) {
    if (item.first == kMaxMemorySetting) return item.second == "0";
    if (item.first == kEvictionSetting) return item.second == name_of(EvictionPolicy::kNone);
    return item.second != kDefaultSetting;
  });
}

std::string settings_need_upgrade(std::string_view older) {
  return fmt::format(
      "ERR {} runs a release before 0.5.0, which cannot keep this setting through a failover: upgrade it; "
      "nothing was changed",
      older);
}

}  // namespace ringhold
