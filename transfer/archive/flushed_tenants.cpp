#include "transfer/archive/flushed_tenants.h"

#include <algorithm>

#include "transfer/archive/log_scanner.h"
#include "transfer/archive/objects.h"

namespace ringhold::transfer {

const TenantTable& FlushedTenants::tenants_after(const Volume& volume, const LogRecord& log) {
  const auto [table, is_new] = tenants_by_log_.try_emplace(&log);
  if (!is_new) return table->second;
  const Result<std::string> bytes = get_object(store_, volume.state_name(log.objects, log.state));
  const auto state = bytes ? LogScanner::decode_state(*bytes, log) : std::nullopt;
  if (state && state->topology != nullptr) table->second = TenantTable::of_users(state->topology->users);
  return table->second;
}

std::string FlushedTenants::name_of(const Id128& cluster, const Flush& flush) {
  const auto is_it = [&flush](const Flush& one) {
    return one.time == flush.time && one.databases == flush.databases;
  };
  std::string name;
  for (const auto& volume : catalog_.volumes) {
    for (const LogRecord& log : volume->logs) {
      if (volume->cluster != cluster || std::none_of(log.flushes.begin(), log.flushes.end(), is_it)) continue;
      (flush.databases & DatabaseSet::for_tenants()).for_each([&](Database database) {
        if (const Tenant* tenant = tenants_after(*volume, log).owner(database)) name = tenant->name;
      });
    }
  }
  return name;
}

}  // namespace ringhold::transfer
