#include "cluster/admin/tenant_status.h"

#include "cluster/admin/cluster_status.h"

namespace ringhold {

namespace {

std::optional<DatabaseFigures> database_stats_at(const std::vector<ShardStatus>& shards,
                                                 const std::string& name, Database database) {
  for (const ShardStatus& shard : shards) {
    if (shard.name != name || !shard.keys) continue;
    for (const DatabaseFigures& one : shard.databases) {
      if (one.database == database) return one;
    }
    return DatabaseFigures{database};
  }
  return std::nullopt;
}

template <typename Getter>
void sample_tenants(MetricsWriter& out, std::span<const TenantStatus> tenants, Getter getter) {
  for (const TenantStatus& one : tenants)
    out.sample({{"tenant", one.tenant.name}}, static_cast<double>(getter(one)));
}

void sample_databases(MetricsWriter& out, std::span<const TenantStatus> tenants,
                      std::uint64_t DatabaseFigures::*getter) {
  for (const TenantStatus& one : tenants) {
    for (const auto& [database, shard, stats] : one.databases) {
      if (stats)
        out.sample({{"tenant", one.tenant.name}, {"database", std::to_string(database)}},
                   static_cast<double>((*stats).*getter));
    }
  }
}

}  // namespace

bool TenantStatus::is_full(const Keys& keys) const {
  const TenantSettings& settings = tenant.settings;
  if (tenant.is_removed || settings.memory == 0 || !keys.stats || keys.stats->bytes <= settings.memory)
    return false;
  return !evicts_some_key(settings.eviction, keys.stats->expires);
}

std::vector<TenantStatus> tenant_statuses(const UserDirectory& users, const Topology* topology,
                                          const std::vector<ShardStatus>& shards, MonoTime now) {
  std::vector<TenantStatus> all;
  for (const Tenant& tenant : users.users().tenants.all()) {
    all.push_back({tenant, users.meters().of(tenant.id)->stats(now), {}});
    for (const Database database : tenant.databases) {
      if (!database.is_whole() || topology == nullptr || unit_of(database) >= topology->units()) continue;
      const std::string& shard = topology->shards[topology->owner_of_unit(unit_of(database))].name;
      all.back().databases.push_back(
          {*tenant.number_of(database), shard, database_stats_at(shards, shard, database)});
    }
  }
  return all;
}

void hide_tenant_names(std::vector<TenantStatus>& tenants) {
  std::erase_if(tenants, [](const TenantStatus& one) { return !one.tenant.home().is_whole(); });
  for (TenantStatus& one : tenants) one.tenant.name = '#' + std::to_string(one.tenant.home().number);
}

void write_tenant_use_metrics(MetricsWriter& out, std::span<const TenantStatus> tenants) {
  if (tenants.empty()) return;
  out.family("ringhold_tenant_clients", MetricsWriter::Kind::kGauge,
             "Connections of a tenant to this process.");
  sample_tenants(out, tenants, [](const TenantStatus& one) { return one.use.clients; });
  out.family("ringhold_tenant_commands_total", MetricsWriter::Kind::kCounter,
             "Commands of a tenant at this process.");
  sample_tenants(out, tenants, [](const TenantStatus& one) { return one.use.commands; });
  out.family("ringhold_tenant_delayed_commands_total", MetricsWriter::Kind::kCounter,
             "Commands that waited because their tenant was above its rate.");
  sample_tenants(out, tenants, [](const TenantStatus& one) { return one.use.delayed; });
}

void write_tenant_key_metrics(MetricsWriter& out, std::span<const TenantStatus> tenants) {
  if (tenants.empty()) return;
  out.family("ringhold_tenant_keys", MetricsWriter::Kind::kGauge, "Keys in a database of a tenant.");
  sample_databases(out, tenants, &DatabaseFigures::keys);
  out.family("ringhold_tenant_memory_bytes", MetricsWriter::Kind::kGauge,
             "Memory of a database of a tenant.");
  sample_databases(out, tenants, &DatabaseFigures::bytes);
  out.family("ringhold_tenant_memory_max_bytes", MetricsWriter::Kind::kGauge,
             "The quota for each database of a tenant; 0 is none.");
  sample_tenants(out, tenants, [](const TenantStatus& one) { return one.tenant.settings.memory; });
  out.family("ringhold_tenant_full", MetricsWriter::Kind::kGauge,
             "Whether a database of a tenant is at its quota, and has no key to evict.");
  for (const TenantStatus& one : tenants) {
    for (const TenantStatus::Keys& keys : one.databases) {
      if (keys.stats)
        out.sample({{"tenant", one.tenant.name}, {"database", std::to_string(keys.database)}},
                   one.is_full(keys) ? 1 : 0);
    }
  }
}

}  // namespace ringhold
