#include "common/acl/foreign_names.h"

#include <algorithm>

#include "common/base/text.h"
#include "common/command/absent_commands.h"

namespace ringhold::acl {

namespace {

// A name stays in this list after Ringhold implements the command, because older releases still refuse rules
// for it. A command includes all its subcommands. The missing commands of Redis 7.0 are listed in
// common/command/absent_commands.cpp.
constexpr std::string_view kForeignNames =
    // Redis 8.8
    "@array arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget armset "
    "arnext arop arring arscan arseek arset cluster|migration cluster|slot-stats cluster|syncslots hotkeys "
    "increx trimslots vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem vsetattr "
    "vsim xcfgset xidmprecord xnack "
    // Valkey 9.1
    "client|capa client|import-source cluster|cancelslotmigrations cluster|flushslot "
    "cluster|getslotmigrations cluster|migrateslots clusterscan commandlog script|show "
    // Sentinel. Ringhold has this command at the --sentinel address, but checks no rules there.
    "sentinel "
    // The categories of the modules that are packaged with Redis or Valkey.
    "@bloom @cms @cuckoo @json @search @tdigest @timeseries @topk";

// The commands of the modules begin with one of these prefixes and a dot.
constexpr std::string_view kModulePrefixes = "_ft bf cf cms ft json search tdigest timeseries topk ts";

bool is_listed(std::string_view list, std::string_view name) {
  return std::ranges::count(split_at(list, ' '), name) > 0;
}

}  // namespace

bool is_foreign_name(std::string_view name) {
  if (name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-.|@") != std::string_view::npos)
    return false;
  const std::string_view command = name.substr(0, name.find('|'));
  if (const std::size_t dot = command.find('.'); dot != std::string_view::npos)
    return is_listed(kModulePrefixes, command.substr(0, dot));
  if (name.starts_with('@') || command == name) return is_listed(kForeignNames, name);
  return is_listed(kForeignNames, name) || is_listed(kForeignNames, command) ||
         !what_is_missing_for(command).empty();
}

}  // namespace ringhold::acl
