#include "common/command/absent_commands.h"

#include <cstddef>

#include "common/base/text.h"
#include "common/command/foreign_types.h"

namespace ringhold {
namespace {

struct Absent {
  std::string_view missing;
  std::string_view commands;  // with blanks between them
};

// A container stands for all its subcommands.
constexpr Absent kAbsent[] = {
    {"Ringhold has no commands to test its HyperLogLogs", "pfdebug pfselftest"},
    {"servers.json says which replicas a shard has", "replicaof slaveof failover sync psync replconf"},
    {"databases may be on different shards", "move swapdb"},
    {"DUMP and RESTORE carry keys to another server", "migrate"},
    {"Ringhold has no append-only file", "bgrewriteaof"},
    {"Ringhold has no modules", "module|load module|loadex module|unload"},
    {"Ringhold does not have it; SLOWLOG and /metrics show slow commands", "latency|graph"},
    {"the topology changes by edits of servers.json",
     "cluster|addslots cluster|addslotsrange cluster|bumpepoch cluster|delslots cluster|delslotsrange "
     "cluster|failover cluster|flushslots cluster|meet cluster|replicate cluster|reset "
     "cluster|saveconfig cluster|set-config-epoch cluster|setslot cluster|migration cluster|syncslots "
     "cluster|flushslot cluster|migrateslots cluster|getslotmigrations cluster|cancelslotmigrations "
     "trimslots"},
    {"Ringhold does not have it",
     "cluster|count-failure-reports cluster|links "
     "cluster|replicas cluster|slaves memory|malloc-stats cluster|slot-stats script|show"},
    {"`ringhold --hotkeys` finds the keys that are used most", "hotkeys"},
    {"SLOWLOG shows slow commands", "commandlog"},
    {"SCAN at a proxy covers the cluster", "clusterscan"},
    {"`ringhold import` keeps imported keys from expiring", "client|import-source"},
    {"Ringhold has no debugger for scripts", "script|debug"},
};

bool has_word(std::string_view words, std::string_view word) {
  while (!words.empty()) {
    if (equals_ignore_case(take_up_to(words, ' '), word)) return true;
  }
  return false;
}

}  // namespace

std::string what_is_missing_for(std::string_view command) {
  if (const ForeignType* type = foreign_type_of_command(command))
    return "Ringhold has no " + std::string(type->plural_name);
  for (const Absent& absent : kAbsent) {
    if (has_word(absent.commands, command)) return std::string(absent.missing);
  }
  return {};
}

}  // namespace ringhold
