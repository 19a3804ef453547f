#include "transfer/commands/tenants.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.h"
#include "transfer/commands/users.h"

namespace ringhold::transfer {

namespace {

// Returns `tenant` without the databases for which the backup does not have that tenant's keys.
Tenant as_backed_up(const SourceUsers& users, Tenant tenant) {
  for (Database& database : tenant.databases) {
    if (!users.has_keys_of(tenant, database)) database = {};
  }
  return tenant;
}

std::bitset<kSelectableDatabases> numbers_with_keys(const Tenant& tenant) {
  std::bitset<kSelectableDatabases> numbers;
  for (std::size_t number = 0; number < numbers.size(); ++number)
    numbers[number] = tenant.databases[number].is_whole();
  return numbers;
}

Result<std::optional<Tenant>> tenant_of_cluster(const Context& context, const std::string& name) {
  const Result<Layout> layout = context.cluster.layout();
  if (!layout) return layout.error();
  const TenantTable tenants = layout->tenants();
  const Tenant* found = tenants.find(name);
  return found != nullptr ? std::optional(*found) : std::nullopt;
}

// Returns the cluster's tenant `name`, after creating it or adding the database `numbers` that it lacks.
Result<Tenant> provide_tenant(const Context& context, const Tenant& source, const std::string& name,
                              std::bitset<kSelectableDatabases> numbers) {
  const auto has_all = [numbers](const std::optional<Tenant>& one) {
    return one && (numbers & ~numbers_with_keys(*one)).none();
  };
  Result<std::optional<Tenant>> present = tenant_of_cluster(context, name);
  if (!present) return present.error();
  if (has_all(*present)) return **present;
  Tenant wanted = present->value_or(source);
  wanted.name = name;
  wanted.settings.numbers |= numbers;
  context.progress.say(
      fmt::format("{} `{}`", context.request.load.is_dry_run ? "would define" : "defining", wanted.text()));
  Result<void> made = change_users(context, wanted.text());
  if (made && wanted.is_removed) made = change_users(context, "deltenant " + name);
  if (!made) return made.error();
  present = tenant_of_cluster(context, name);
  if (!present) return present.error();
  if (has_all(*present)) return **present;
  return Error{fmt::format("tenant '{}' has not reached all servers yet: repeat the command", name)};
}

// Chooses or creates the cluster's tenant that receives the keys of the backup's tenant `source`. `databases`
// are the databases of `source` that are restored.
Result<void> provide_target(const Context& context, const Tenant& source, DatabaseSet databases,
                            Selection& selection) {
  std::bitset<kSelectableDatabases> numbers;
  databases.for_each([&](Database database) {
    const std::optional<Database> target = selection.target_of(source_database(database));
    if (target && *target != kOneRedis) numbers.set(target->number);
  });
  const auto target = provide_tenant(context, source, selection.target_tenant(), numbers);
  if (!target) return target.error();
  selection.write_into(*target);
  return {};
}

Result<void> select_one_tenant(const Context& context, const SourceUsers& users, Selection& selection) {
  if (Result<void> found = select_source_tenant(users, selection); !found) return found;
  return provide_target(context, *users.tenants().find(selection.source_tenant()), selection.sources(),
                        selection);
}

}  // namespace

Result<std::unique_ptr<ArchiveSource>> open_archive(const Context& context, ObjectStore& store,
                                                    CutRequest cut) {
  Selection selection = context.request.load.selection;
  if (!selection.source_tenant().empty() && equals_ignore_case(cut.to, kBeforeFlush)) {
    CutRequest newest = cut;
    newest.to.clear();
    const auto source = ArchiveSource::open(context.tasks, store, context.progress, newest);
    const Result<void> found =
        source ? select_source_tenant((*source)->read_users(), selection) : source.error();
    if (!found) return found.error();
    cut.databases = selection.sources();
  }
  return ArchiveSource::open(context.tasks, store, context.progress, cut);
}

Result<void> select_source_tenant(const SourceUsers& users, Selection& selection) {
  const TenantTable tenants = users.tenants();
  if (const Tenant* tenant = tenants.find(selection.source_tenant())) {
    selection.read_from(as_backed_up(users, *tenant));
    if (selection.sources().any()) return {};
    return Error{fmt::format("the backup has no such database of tenant '{}'", tenant->name)};
  }
  std::string names;
  for (const Tenant& tenant : tenants.all()) names += (names.empty() ? "" : ", ") + tenant.name;
  return Error{fmt::format("the backup has no tenant '{}' at that time; it has {}", selection.source_tenant(),
                           names.empty() ? "none" : names)};
}

Result<void> select_target_tenant(const Context& context, Selection& selection) {
  const std::string& name = selection.target_tenant();
  if (name.empty()) return {};
  const Result<std::optional<Tenant>> tenant = tenant_of_cluster(context, name);
  if (!tenant) return tenant.error();
  if (!*tenant)
    return Error{fmt::format("the cluster has no tenant '{0}': first `ringhold tenant add {0}`", name)};
  selection.write_into(**tenant);
  return {};
}

Result<void> select_restored_tenants(const Context& context, const SourceUsers& users, Selection& selection) {
  if (!selection.source_tenant().empty()) return select_one_tenant(context, users, selection);
  if (!selection.takes_all()) return {};
  const TenantTable tenants = users.tenants();
  for (const Tenant& listed : tenants.all()) {
    const Tenant source = as_backed_up(users, listed);
    const auto target = provide_tenant(context, source, source.name, numbers_with_keys(source));
    if (!target) return target.error();
    context.progress.say(fmt::format("tenant '{}' is part of this restore", source.name));
    selection.add_tenant(source, *target);
  }
  return {};
}

Result<void> select_flushed_tenants(const Context& context, const TenantTable& tenants, DatabaseSet databases,
                                    Selection& selection) {
  for (Tenant source : tenants.all()) {
    if (!source.all_databases().meets(databases)) continue;
    source.is_removed = false;
    if (!selection.source_tenant().empty()) return provide_target(context, source, databases, selection);
    for (Database& database : source.databases) {
      if (!databases.has(database)) database = {};
    }
    const auto target = provide_tenant(context, source, source.name, numbers_with_keys(source));
    if (!target) return target.error();
    selection.add_tenant(source, *target);
  }
  return {};
}

}  // namespace ringhold::transfer
