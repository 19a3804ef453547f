// The handling of tenants in restore, import, verify and export. Tenants are matched by name, because their
// databases have different internal numbers in each cluster.
#pragma once

#include <memory>

#include "transfer/archive/archive_source.h"
#include "transfer/commands/context.h"

namespace ringhold::transfer {

// Opens the archive at the point in time that `cut` requests. With --tenant, `before-flush` considers only
// that tenant's flushes.
Result<std::unique_ptr<ArchiveSource>> open_archive(const Context& context, ObjectStore& store,
                                                    CutRequest cut);

// Makes `selection` read the backup's tenant that --tenant names.
Result<void> select_source_tenant(const SourceUsers& users, Selection& selection);
// Makes `selection` write into the cluster's tenant that --tenant names, if that option is given.
Result<void> select_target_tenant(const Context& context, Selection& selection);
// Adds the tenants of a restore to `selection`. Tenants that the cluster lacks are created, without their
// users.
Result<void> select_restored_tenants(const Context& context, const SourceUsers& users, Selection& selection);
// Like select_restored_tenants(), for the `tenants` that own any of `databases`. With --tenant, `selection`
// must already read from that tenant.
Result<void> select_flushed_tenants(const Context& context, const TenantTable& tenants, DatabaseSet databases,
                                    Selection& selection);

}  // namespace ringhold::transfer
