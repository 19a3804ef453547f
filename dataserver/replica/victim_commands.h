// Builds the commands with which a leader deletes the keys that it evicts.
#pragma once

#include <map>
#include <span>
#include <string_view>
#include <vector>

#include "common/base/database.h"
#include "dataserver/store/store.h"

namespace ringhold {

// Returns the arguments of one UNLINK for each database that has keys in `victims`. The arguments point into
// `victims`.
inline std::map<Database, std::vector<std::string_view>> unlink_commands(std::span<const NamedKey> victims) {
  std::map<Database, std::vector<std::string_view>> commands;
  for (const NamedKey& key : victims) {
    std::vector<std::string_view>& args = commands[key.database];
    if (args.empty()) args.emplace_back("unlink");
    args.emplace_back(key.name);
  }
  return commands;
}

}  // namespace ringhold
