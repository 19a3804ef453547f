// CONFIG GET and SET: named parameters, each with a getter and perhaps a setter.
//
// One per loop; the closures see that loop's own parts. A proxy gives each worker a table with the same
// parameters, and hands a change that one table accepted to the other workers' tables. Names are Redis's
// where Redis has them.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/result.h"
#include "common/status/leader_zones.h"

namespace ringhold {

using ConfigPair = std::pair<std::string, std::string>;  // name, value

struct ConfigParameter {
  std::string name;  // lower case
  std::function<std::string()> get;
  // Empty: cannot be set. An error is the reason alone, in Redis's words ("argument must be 'yes' or 'no'").
  // A setter must accept everything that its getter returns, because a failed CONFIG SET restores the old
  // values.
  std::function<Result<void>(std::string_view)> set;
  // True if `set` changes nothing. See shard_parameters.h.
  bool is_only_checked = false;
};

class ConfigTable {
 public:
  // Replaces an existing parameter with the same name.
  void add(ConfigParameter parameter);

  // The parameters for CONFIG GET: those that match any of the patterns, sorted by name. Patterns are
  // case-insensitive globs; a name is returned in the case in which it was asked for, as Redis does. The
  // error is a complete reply.
  Result<std::vector<ConfigPair>> match(std::span<const std::string_view> patterns) const;
  // CONFIG SET name value [name value ...], all or nothing. Errors are complete replies in Redis's words:
  // "ERR Unknown option or number of arguments for CONFIG SET - 'x'". Precondition: an even number of
  // elements.
  Result<void> set(std::span<const std::string_view> names_and_values);
  // Applies values that another worker's table has accepted.
  Result<void> set(std::span<const ConfigPair> pairs);
  // Returns what set() would return, and keeps the present values.
  Result<void> check(std::span<const std::string_view> names_and_values);
  // Precondition: has(name).
  std::string get(std::string_view name) const { return find(name)->get(); }
  bool has(std::string_view name) const { return find(name) != nullptr; }

 private:
  const ConfigParameter* find(std::string_view name) const;  // any case
  Result<void> try_values(std::span<const std::string_view> names_and_values, bool keeps_them);

  std::vector<ConfigParameter> parameters_;  // ascending by name
};

// Parameters of the usual types, with Redis's checks and error texts.
struct IntegerRange {
  std::int64_t min = 0;
  std::int64_t max = INT64_MAX;
};
ConfigParameter config_constant(std::string name, std::string value);
// Cannot be changed here, though Redis can: setting it to the value that it has is no mistake.
ConfigParameter config_fixed(std::string name, std::function<std::string()> get);
ConfigParameter config_integer(std::string name, IntegerRange range, std::function<std::int64_t()> get,
                               std::function<void(std::int64_t)> set);
// Also accepts "100mb"; shows bytes. The range is in bytes.
ConfigParameter config_memory(std::string name, std::function<std::uint64_t()> get,
                              std::function<void(std::uint64_t)> set, IntegerRange range = {});
ConfigParameter config_bool(std::string name, std::function<bool()> get, std::function<void(bool)> set);
// `set` gets one of `choices`; the input is case-insensitive.
ConfigParameter config_choice(std::string name, std::vector<std::string> choices,
                              std::function<std::string()> get, std::function<void(std::string_view)> set);

// notify-keyspace-events, in the form in which Redis shows it.
ConfigParameter config_key_events(std::function<std::string()> get, std::function<void(std::string)> set);
ConfigParameter config_leader_zones(std::function<std::string()> get,
                                    std::function<void(const LeaderZones&)> set);

class Slowlog;
// Adds the parameters that every process has: slowlog-log-slower-than and slowlog-max-len, which use
// `slowlog` (it must outlive the table), and constants that stock clients, benchmarks and exporters read
// (save "", appendonly no, databases 1, ...). The owner adds parameters for one kind of process (maxmemory,
// maxclients, timeout), before or after.
void add_common_parameters(ConfigTable& table, Slowlog& slowlog);

// list-max-listpack-size: -1 to -5 stand for 4 to 64 KiB, other numbers count items.
inline constexpr IntegerRange kListSizeRange = {.min = INT32_MIN, .max = INT32_MAX};
// tenant-script-time-limit, in milliseconds.
inline constexpr IntegerRange kScriptTimeRange = {.min = 0, .max = INT32_MAX};

}  // namespace ringhold
