// The parameters of CONFIG SET that belong to the cluster, because they decide what shards do with keys. Proxies
// and data servers check their values alike. The rules are in cluster/users/README.md.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "common/base/setting_values.h"
#include "common/process/config_table.h"

namespace ringhold {

// Returns the values of a cache that was started without flags. It has every one of these parameters.
const SettingValues& default_shard_settings();

// Adds the parameters. `get` returns the value in force for a name in default_shard_settings(). The table only
// checks new values: the owner of the table has them stored before it executes the CONFIG SET.
void add_shard_parameters(ConfigTable& table, const std::function<std::string(const std::string& name)>& get);

// Returns the values that a CONFIG SET with these arguments gives to the parameters. The result is empty if
// the table refuses any of the arguments, so that the command fails whole when it is executed.
SettingValues shard_settings_in(ConfigTable& table, std::span<const std::string_view> names_and_values);

// Returns true if the values may be given to single servers, as is necessary while a process of an earlier
// release runs. A memory limit or an eviction policy could come back with its server, and evict keys.
bool are_safe_at_single_servers(const SettingValues& values);
// Returns the error for values that are not. `older` names the process of an earlier release.
std::string settings_need_upgrade(std::string_view older);

}  // namespace ringhold
