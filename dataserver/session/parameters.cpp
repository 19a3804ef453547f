#include "dataserver/session/parameters.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "common/base/limits.h"
#include "common/base/text.h"

namespace ringhold {

namespace {

constexpr std::array<std::pair<Eviction, const char*>, 3> kEvictionNames = {
    {{Eviction::kNone, "noeviction"},
     {Eviction::kLru, "allkeys-lru"},
     {Eviction::kVolatileLru, "volatile-lru"}}};

Eviction eviction_of(std::string_view name) {
  for (const auto& [eviction, known] : kEvictionNames) {
    if (name == known) return eviction;
  }
  return Eviction::kNone;
}

// Where a packed form ends. Redis had another name for each before its version 7.
void add_encoding_parameter(Node& node, const std::string& name, std::uint32_t EncodingLimits::*limit) {
  const auto get = [&node, limit] { return std::int64_t{node.store.options().encoding.*limit}; };
  // More than fits into the packed form is cut down to that, as CONFIG GET then shows.
  const auto set = [&node, limit](std::int64_t value) {
    node.store.encoding().*limit = static_cast<std::uint32_t>(std::min(value, limits::kPackedItemsMax));
  };
  const IntegerRange range{};
  node.config.add(config_integer(name, range, get, set));
  std::string old_name = name;
  if (const std::size_t at = old_name.find("listpack"); at != std::string::npos) {
    node.config.add(config_integer(old_name.replace(at, 8, "ziplist"), range, get, set));
  }
}

// list-max-listpack-size. This store goes by bytes alone: where Redis counts items, it also ends a node at 8
// KiB, and so does this.
void add_list_node_size(Node& node) {
  constexpr std::array<std::uint32_t, 5> kSizes = {4096, 8192, 16384, 32768, 65536};
  const auto shown = std::make_shared<std::int64_t>(-2);
  const auto set = [&node, shown, kSizes](std::int64_t value) {
    *shown = value;
    const std::int64_t nth = value < 0 ? std::min<std::int64_t>(-value, kSizes.size()) : 2;
    node.store.encoding().list_bytes = kSizes[static_cast<std::size_t>(nth - 1)];
  };
  for (const char* name : {"list-max-listpack-size", "list-max-ziplist-size"}) {
    node.config.add(config_integer(
        name, kListSizeRange, [shown] { return *shown; }, set));
  }
}

// XADD and XTRIM with `~` go by it. Replicas execute them from the log, and have to come to the same: there
// it stays as it is.
void add_stream_node_size(Node& node) {
  const auto shown = std::make_shared<std::int64_t>(node.store.options().encoding.stream_entries);
  node.config.add(config_integer(
      "stream-node-max-entries", {.min = 0, .max = UINT32_MAX}, [shown] { return *shown; },
      [&node, shown](std::int64_t value) {
        *shown = value;
        if (!node.is_durable() && value > 0)
          node.store.encoding().stream_entries = static_cast<std::uint32_t>(value);
      }));
}

}  // namespace

std::string eviction_name(Eviction eviction) {
  return kEvictionNames.at(static_cast<std::size_t>(eviction)).second;
}

void add_node_parameters(Node& node) {
  add_common_parameters(node.config, node.slowlog);
  node.config.add(
      config_fixed("maxclients", [&node] { return std::to_string(node.options.connections_max); }));
  node.config.add(config_memory(
      "proto-max-bulk-len", [&node] { return node.store.options().value_bytes_max; },
      [&node](std::uint64_t bytes) {
        // A script goes by what was set when it began.
        node.work.when_idle([&node, bytes] { node.store.set_value_bytes_max(bytes); });
      },
      // What --value-bytes-max has set can be set again.
      {.min = static_cast<std::int64_t>(std::min<std::uint64_t>(limits::kMiB, node.options.value_bytes_max)),
       .max = static_cast<std::int64_t>(
           std::max<std::uint64_t>(limits::kBulkBytesMax, node.options.value_bytes_max))}));
  for (const char* name : {"busy-reply-threshold", "lua-time-limit"}) {
    node.config.add(config_integer(
        name, {.min = 0, .max = std::numeric_limits<std::int64_t>::max()},
        [&node] { return node.work.patience().count(); },
        [&node](std::int64_t ms) { node.work.set_patience(std::chrono::milliseconds(ms)); }));
  }
  node.config.add(config_memory(
      "maxmemory", [&node] { return node.shard.memory().bytes_max(); },
      [&node](std::uint64_t bytes) { node.shard.memory().set_bytes_max(bytes); }));
  node.config.add(config_choice(
      "maxmemory-policy",
      {eviction_name(Eviction::kNone), eviction_name(Eviction::kLru), eviction_name(Eviction::kVolatileLru)},
      [&node] { return eviction_name(node.shard.memory().eviction()); },
      [&node](std::string_view word) { node.shard.memory().set_eviction(eviction_of(word)); }));
  add_encoding_parameter(node, "hash-max-listpack-entries", &EncodingLimits::hash_entries);
  add_encoding_parameter(node, "hash-max-listpack-value", &EncodingLimits::hash_value_bytes);
  add_encoding_parameter(node, "set-max-intset-entries", &EncodingLimits::set_integers);
  add_encoding_parameter(node, "set-max-listpack-entries", &EncodingLimits::set_entries);
  add_encoding_parameter(node, "set-max-listpack-value", &EncodingLimits::set_value_bytes);
  add_encoding_parameter(node, "zset-max-listpack-entries", &EncodingLimits::zset_entries);
  add_encoding_parameter(node, "zset-max-listpack-value", &EncodingLimits::zset_value_bytes);
  add_list_node_size(node);
  add_stream_node_size(node);
  node.config.add(
      config_key_events([&node] { return node.key_events.classes(); },
                        [&node](std::string classes) { node.key_events.set_classes(std::move(classes)); }));
}

}  // namespace ringhold
