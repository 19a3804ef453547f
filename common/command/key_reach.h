// Which keys of database 0 a command can reach, and so has to lock or wait for if the database is on several shards.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "common/base/database.h"
#include "common/base/lock_name.h"
#include "common/command/command_table.h"

namespace ringhold {

// The error of a script that has used a key which it has not declared. See has_needed_all_keys().
inline constexpr std::string_view kForeignKey =
    "ERR Script attempted to access a non local key in a cluster node; declare all its keys in KEYS, "
    R"(or keep database 0 on one shard with "databases": [0] in servers.json)";
// Follows the error of a script whose writes were rolled back.
inline constexpr std::string_view kScriptHadNoEffect = "; the script has had no effect";

// Returns true if `reply` says that a script has failed at a key which it has not declared.
inline bool has_needed_all_keys(std::string_view reply) {
  return reply.starts_with('-') && reply.contains(kForeignKey);
}

// Returns true if a command for all shards is about the keys of the selected database, and about nothing else.
inline bool is_about_all_keys(const CommandRow& row) {
  return row.id == CommandId::kKeys || row.id == CommandId::kScan || row.id == CommandId::kRandomkey ||
         row.id == CommandId::kDbsize || row.id == CommandId::kFlushdb;
}

// Returns the patterns of BY and GET that lead to other keys. The result is empty unless the command is a SORT.
std::vector<std::string_view> key_patterns_of(const CommandRow& row, std::span<const std::string_view> args);
// Returns true if all keys to which the pattern can lead are in the slot of `key`.
bool stays_in_slot_of(std::string_view key, std::string_view pattern);

enum class KeyReach : std::uint8_t { kNamedKeys, kAllKeys, kAllDatabases };

// Returns how far the command reaches, with all commands that it carries. A script counts with its declared keys,
// unless it is wrapped in ATOMIC_ALL. `on_copies` is true if the command may run on copies of its keys, where even a
// pattern with the key's own hash tag finds nothing.
KeyReach reach_of(const CommandRow& row, std::span<const std::string_view> args, bool on_copies);

// Returns the names of the keys that the command names, with its watched and declared keys. Above
// limits::kLockNamesMax keys, it returns their whole slots.
LockNames named_locks(const CommandRow& row, std::span<const std::string_view> args);

// Returns the names under which a lock holds up this command at its shard. A script or SORT may use any key of its
// slot there, and blocked clients are woken slot by slot.
LockNames awaited_locks(const CommandRow& row, std::span<const std::string_view> args, Database database);

}  // namespace ringhold
