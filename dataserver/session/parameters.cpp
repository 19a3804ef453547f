#include "dataserver/session/parameters.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/process/shard_parameters.h"
#include "dataserver/session/server_settings.h"

namespace ringhold {

namespace {

// Adds a size limit of a packed encoding.
void add_encoding_parameter(ConfigTable& config, Store& store, const std::string& name,
                            std::uint32_t EncodingLimits::*limit) {
  config.add(config_integer(
      name, {.max = limits::kPackedItemsMax},
      [&store, limit] { return std::int64_t{store.options().encoding.*limit}; },
      [&store, limit](std::int64_t value) { store.encoding().*limit = static_cast<std::uint32_t>(value); }));
}

// Adds list-max-listpack-size. The store limits list nodes by bytes only. In Redis, a positive value is a
// number of items. Here any positive value means 8 KiB, which is also Redis's byte limit in that case.
void add_list_node_size(ConfigTable& config, Store& store) {
  constexpr std::array<std::uint32_t, 5> kSizes = {4096, 8192, 16384, 32768, 65536};
  const auto shown = std::make_shared<std::int64_t>(-2);
  const auto set = [&store, shown, kSizes](std::int64_t value) {
    *shown = value;
    const std::int64_t nth = value < 0 ? std::min<std::int64_t>(-value, kSizes.size()) : 2;
    store.encoding().list_bytes = kSizes[static_cast<std::size_t>(nth - 1)];
  };
  config.add(config_integer(
      "list-max-listpack-size", kListSizeRange, [shown] { return *shown; }, set));
}

// Adds stream-node-max-entries. The results of XADD and XTRIM with `~` depend on this size. All replicas must
// get the same results from the log, so a durable shard ignores changes.
void add_stream_node_size(ConfigTable& config, Store& store, bool is_durable) {
  const auto shown = std::make_shared<std::int64_t>(store.options().encoding.stream_entries);
  config.add(config_integer(
      "stream-node-max-entries", {.min = 0, .max = UINT32_MAX}, [shown] { return *shown; },
      [&store, shown, is_durable](std::int64_t value) {
        *shown = value;
        if (!is_durable && value > 0) store.encoding().stream_entries = static_cast<std::uint32_t>(value);
      }));
}

}  // namespace

void add_parameters(ProcessState& process, const DataServerOptions& options, LocalShard& shard) {
  ConfigTable& config = process.config;
  add_common_parameters(config, process.slowlog);
  add_shard_parameters(config, [&process](const std::string& name) { return process.settings->get(name); });
  config.add(config_fixed("maxclients", [&options] { return std::to_string(options.connections_max); }));
  config.add(config_memory(
      "proto-max-bulk-len", [&shard] { return shard.store().options().value_bytes_max; },
      [&shard](std::uint64_t bytes) {
        // A running script keeps the limit that it began with.
        shard.work().when_idle([&shard, bytes] { shard.store().set_value_bytes_max(bytes); });
      },
      // Widen the range if necessary, so that it includes the value of --value-bytes-max.
      {.min = static_cast<std::int64_t>(std::min<std::uint64_t>(limits::kMiB, options.value_bytes_max)),
       .max = static_cast<std::int64_t>(
           std::max<std::uint64_t>(limits::kBulkBytesMax, options.value_bytes_max))}));
  config.add(config_leader_zones([&process] { return process.leader_zones.text(); },
                                 [&process](const LeaderZones& zones) { process.leader_zones = zones; }));
}

void add_data_parameters(ConfigTable& config, const DataServerOptions& options, LocalShard& shard,
                         KeyspaceNotifications& notifications) {
  Store& store = shard.store();
  config.add(config_integer(
      "busy-reply-threshold", {}, [&shard] { return shard.work().patience().count(); },
      [&shard](std::int64_t ms) { shard.work().set_patience(std::chrono::milliseconds(ms)); }));
  TenantTimeLimit& time_limit = shard.work().time_limit();
  config.add(config_integer(
      "tenant-script-time-limit", kScriptTimeRange, [&time_limit] { return time_limit.limit().count(); },
      [&time_limit](std::int64_t ms) { time_limit.set_limit(std::chrono::milliseconds(ms)); }));
  config.add(config_memory(
      "maxmemory", [&shard] { return shard.memory().configured_bytes(); },
      [&shard](std::uint64_t bytes) { shard.memory().set_bytes_max(bytes); }));
  config.add(config_choice(
      "maxmemory-policy", {kEvictionPolicyNames.begin(), kEvictionPolicyNames.end()},
      [&shard] { return std::string(name_of(shard.memory().eviction())); },
      [&shard](std::string_view word) { shard.memory().set_eviction(parse_eviction_policy(word).value()); }));
  add_encoding_parameter(config, store, "hash-max-listpack-entries", &EncodingLimits::hash_entries);
  add_encoding_parameter(config, store, "hash-max-listpack-value", &EncodingLimits::hash_value_bytes);
  add_encoding_parameter(config, store, "set-max-intset-entries", &EncodingLimits::set_integers);
  add_encoding_parameter(config, store, "set-max-listpack-entries", &EncodingLimits::set_entries);
  add_encoding_parameter(config, store, "set-max-listpack-value", &EncodingLimits::set_value_bytes);
  add_encoding_parameter(config, store, "zset-max-listpack-entries", &EncodingLimits::zset_entries);
  add_encoding_parameter(config, store, "zset-max-listpack-value", &EncodingLimits::zset_value_bytes);
  add_list_node_size(config, store);
  add_stream_node_size(config, store, options.is_durable());
  config.add(config_key_events(
      [&notifications] { return notifications.classes(); },
      [&notifications](std::string classes) { notifications.set_classes(std::move(classes)); }));
}

}  // namespace ringhold
