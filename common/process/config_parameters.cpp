// The usual kinds of parameters, and those that every process has.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/process/config_table.h"
#include "common/process/slowlog.h"

namespace ringhold {

namespace {

Error outside(IntegerRange range) {
  return Error{fmt::format("argument must be between {} and {} inclusive", range.min, range.max)};
}

// Redis's parameters for trading memory against time. Ringhold needs no such choice, but tests and set-up
// scripts set them, and would stop at an error. What would be a promise (appendfsync, min-replicas-to-write,
// requirepass) is not among them.
struct RememberedInteger {
  const char* name;
  std::int64_t value;
  IntegerRange range = {.min = 0, .max = INT32_MAX};
};
constexpr RememberedInteger kRememberedIntegers[] = {
    {"active-expire-effort", 1, {.min = 1, .max = 10}},
    {"hz", 10},
    {"latency-monitor-threshold", 0, {.min = 0, .max = INT64_MAX}},
    {"lfu-decay-time", 1},
    {"lfu-log-factor", 10},
    {"list-compress-depth", 0},
    {"maxmemory-eviction-tenacity", 10, {.min = 0, .max = 100}},
    {"maxmemory-samples", 5, {.min = 1, .max = INT32_MAX}},
};
constexpr std::pair<const char*, std::uint64_t> kRememberedSizes[] = {
    {"hll-sparse-max-bytes", 3000},
    {"stream-node-max-bytes", 4096},
};
constexpr std::pair<const char*, bool> kRememberedSwitches[] = {
    {"activerehashing", true},         {"dynamic-hz", true},
    {"latency-tracking", true},        {"lazyfree-lazy-eviction", false},
    {"lazyfree-lazy-expire", false},   {"lazyfree-lazy-server-del", false},
    {"lazyfree-lazy-user-del", false}, {"lazyfree-lazy-user-flush", false},
};

// A value that has no effect but to be shown.
template <typename T>
auto remembered(T value) {
  const auto shared = std::make_shared<T>(value);
  return std::pair{[shared] { return *shared; }, [shared](T now) { *shared = std::move(now); }};
}

void add_remembered_parameters(ConfigTable& table) {
  for (const auto& [name, value, range] : kRememberedIntegers) {
    const auto [get, set] = remembered(value);
    table.add(config_integer(name, range, get, set));
  }
  for (const auto& [name, value] : kRememberedSizes) {
    const auto [get, set] = remembered(value);
    table.add(config_memory(name, get, set));
  }
  for (const auto& [name, value] : kRememberedSwitches) {
    const auto [get, set] = remembered(value);
    table.add(config_bool(name, get, set));
  }
}

// As Redis shows it: classes in its order, all of them as A, then K, E and m.
std::string key_event_classes(std::string_view letters) {
  constexpr std::string_view kAll = "g$lshzxetd";
  const auto has = [letters](char letter) { return letters.find(letter) != std::string_view::npos; };
  const bool all = has('A') || std::all_of(kAll.begin(), kAll.end(), has);
  std::string shown = all ? "A" : "";
  for (const char letter : std::string_view("g$lshzxetdnKEm")) {
    const bool is_said = all && (kAll.find(letter) != std::string_view::npos || letter == 'n');
    if (has(letter) && !is_said) shown += letter;
  }
  return shown;
}

}  // namespace

ConfigParameter config_key_events(std::function<std::string()> get, std::function<void(std::string)> set) {
  return {.name = "notify-keyspace-events",
          .get = [get = std::move(get)] { return key_event_classes(get()); },
          .set = [set = std::move(set)](std::string_view letters) -> Result<void> {
            if (letters.find_first_not_of("AKEg$lshzxetdmn") != std::string_view::npos)
              return Error{"Invalid event class character. Use 'Ag$lshzxeKEtmdn'."};
            // Redis 7.0 does not show n beside A, although A does not include it.
            set(key_event_classes(letters) + (letters.find('n') != std::string_view::npos ? "n" : ""));
            return {};
          }};
}

ConfigParameter config_leader_zones(std::function<std::string()> get,
                                    std::function<void(const LeaderZones&)> set) {
  return {.name = LeaderZones::kParameter,
          .get = std::move(get),
          .set = [set = std::move(set)](std::string_view text) -> Result<void> {
            const Result<LeaderZones> zones = LeaderZones::parse(text);
            if (!zones) return zones.error();
            set(*zones);
            return {};
          }};
}

ConfigParameter config_constant(std::string name, std::string value) {
  return {.name = std::move(name), .get = [value = std::move(value)] { return value; }, .set = {}};
}

ConfigParameter config_fixed(std::string name, std::function<std::string()> get) {
  const auto set = [get](std::string_view text) -> Result<void> {
    if (text != get()) return Error{"can't set immutable config"};
    return {};
  };
  return {.name = std::move(name), .get = std::move(get), .set = set};
}

ConfigParameter config_integer(std::string name, IntegerRange range, std::function<std::int64_t()> get,
                               std::function<void(std::int64_t)> set) {
  return {.name = std::move(name),
          .get = [get = std::move(get)] { return std::to_string(get()); },
          .set = [range, set = std::move(set)](std::string_view text) -> Result<void> {
            const std::optional<std::int64_t> value = parse_int64(text);
            if (!value) return Error{"argument couldn't be parsed into an integer"};
            if (*value < range.min || *value > range.max) return outside(range);
            set(*value);
            return {};
          }};
}

ConfigParameter config_memory(std::string name, std::function<std::uint64_t()> get,
                              std::function<void(std::uint64_t)> set, IntegerRange range) {
  return {.name = std::move(name),
          .get = [get = std::move(get)] { return std::to_string(get()); },
          .set = [range, set = std::move(set)](std::string_view text) -> Result<void> {
            const Result<std::uint64_t> value = parse_size(text);
            if (!value) return Error{"argument must be a memory value"};
            if (std::cmp_less(*value, range.min) || std::cmp_greater(*value, range.max))
              return outside(range);
            set(*value);
            return {};
          }};
}

ConfigParameter config_bool(std::string name, std::function<bool()> get, std::function<void(bool)> set) {
  return {.name = std::move(name),
          .get = [get = std::move(get)] { return std::string(get() ? "yes" : "no"); },
          .set = [set = std::move(set)](std::string_view text) -> Result<void> {
            const bool yes = equals_ignore_case(text, "yes");
            if (!yes && !equals_ignore_case(text, "no")) return Error{"argument must be 'yes' or 'no'"};
            set(yes);
            return {};
          }};
}

ConfigParameter config_choice(std::string name, std::vector<std::string> choices,
                              std::function<std::string()> get, std::function<void(std::string_view)> set) {
  return {
      .name = std::move(name),
      .get = std::move(get),
      .set = [choices = std::move(choices), set = std::move(set)](std::string_view text) -> Result<void> {
        const auto found = std::find_if(choices.begin(), choices.end(), [text](const std::string& choice) {
          return equals_ignore_case(choice, text);
        });
        if (found == choices.end()) {
          return Error{fmt::format("argument(s) must be one of the following: {}", fmt::join(choices, ", "))};
        }
        set(*found);
        return {};
      }};
}

void add_common_parameters(ConfigTable& table, Slowlog& slowlog) {
  slowlog.set_parameter_test([&table](std::string_view name) { return table.has(name); });
  table.add(config_integer(
      "slowlog-log-slower-than", {.min = -1}, [&slowlog] { return slowlog.threshold_us(); },
      [&slowlog](std::int64_t value) { slowlog.set_threshold_us(value); }));
  table.add(config_integer(
      "slowlog-max-len", {.max = static_cast<std::int64_t>(limits::kSlowlogEntriesMax)},
      [&slowlog] { return static_cast<std::int64_t>(slowlog.length_max()); },
      [&slowlog](std::int64_t value) { slowlog.set_length_max(static_cast<std::size_t>(value)); }));

  // True of every Ringhold process, and asked for by redis-benchmark, exporters and dashboards. The owner
  // replaces what it knows better.
  for (const auto& [name, value] : {
           std::pair{"appendonly", "no"}, std::pair{"maxmemory", "0"},
           std::pair{"maxmemory-policy", "noeviction"}, std::pair{"port", "0"},  // no plaintext listener
           std::pair{"save", ""}, std::pair{"tcp-keepalive", "60"},
           std::pair{"timeout", "0"},  // idle clients stay
       }) {
    table.add(config_fixed(name, [value = std::string(value)] { return value; }));
  }
  table.add(config_constant("databases", "16"));
  table.add(config_constant("daemonize", "no"));
  add_remembered_parameters(table);
  table.add(config_constant("proto-max-bulk-len", std::to_string(limits::kBulkBytesMax)));
}

}  // namespace ringhold
