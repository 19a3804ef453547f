#include "common/process/tenant_view.h"

#include <algorithm>
#include <bit>
#include <iterator>

namespace ringhold {

TenantView::TenantView(const ServerCommandContext& context)
    : unfiltered_(context.process), client_(context.client), facts_(unfiltered_.facts) {
  const WorkerSnapshot& all = unfiltered_.workers;
  if (client_.tenant == nullptr) workers_ = all;
  const auto copy_own = [this](const auto& from, auto& to, auto tenant_of) {
    to.clear();
    std::copy_if(from.begin(), from.end(), std::back_inserter(to),
                 [&](const auto& one) { return client_.oversees(one.*tenant_of); });
  };
  copy_own(all.clients, workers_.clients, &ClientState::tenant_id);
  copy_own(all.slowlog, workers_.slowlog, &SlowlogEntry::tenant);
  copy_own(all.key_uses, workers_.key_uses, &KeySample::Use::tenant);
  if (client_.tenant == nullptr) return;

  const Tenant& tenant = *client_.tenant;
  for (KeySample::Use& use : workers_.key_uses)
    use.database = {static_cast<std::uint8_t>(client_.number_of(use.database))};
  tenant_stats_ = context.users.meters().of(tenant.id)->stats(unfiltered_.now);
  workers_.stats = ServerStats::of_commands(tenant_stats_.commands, tenant_stats_.commands_per_second);
  facts_.shard.clear();
  if (tenant.settings.clients != 0) facts_.clients_max = static_cast<std::uint32_t>(tenant.settings.clients);
  add_keys(tenant);
}

// The tenant's databases appear under the numbers that its clients use.
void TenantView::add_keys(const Tenant& tenant) {
  for (DatabaseFigures one : unfiltered_.store.databases) {
    if (!client_.sees(one.database)) continue;
    store_.keys += one.keys;
    store_.expires += one.expires;
    store_.timed_hashes += one.timed_hashes;
    store_.used_bytes += one.bytes;
    one.database = {static_cast<std::uint8_t>(client_.number_of(one.database))};
    if (one.database.is_whole()) store_.databases.push_back(one);
  }
  store_.resident_bytes = store_.used_bytes;
  store_.max_memory = tenant.settings.memory_of_all();
  store_.eviction = name_of(tenant.settings.eviction);
  store_.is_durable = unfiltered_.store.is_durable;
}

ProcessSnapshot TenantView::process() const {
  const ProcessSnapshot& all = unfiltered_;
  if (client_.tenant != nullptr)
    return {.facts = facts_,
            .workers = workers_,
            .store = store_,
            .cluster = cluster_,
            .probe = all.probe,
            .wall_ms = all.wall_ms,
            .now = all.now,
            .is_of_tenant = true,
            .tenant = client_.tenant.get(),
            .tenant_use = tenant_stats_,
            .microseconds = all.microseconds};
  ProcessSnapshot view{facts_,  workers_,  all.store,  all.cluster,     all.probe,         all.wall_ms,
                       all.now, all.extra, all.backup, all.replication, all.first_database};
  view.microseconds = all.microseconds;
  return view;
}

std::string parameter_for(const Tenant& tenant, const ConfigPair& parameter) {
  const auto& [name, value] = parameter;
  const TenantSettings& settings = tenant.settings;
  if (equals_ignore_case(name, "maxmemory")) return std::to_string(settings.memory_of_all());
  if (equals_ignore_case(name, "maxmemory-policy")) return std::string(name_of(settings.eviction));
  if (equals_ignore_case(name, "maxclients") && settings.clients != 0)
    return std::to_string(settings.clients);
  if (equals_ignore_case(name, "databases"))
    return std::to_string(std::bit_width(settings.numbers.to_ulong()));
  return value;
}

}  // namespace ringhold
