// Tenants in restore, import, verify and export. Tenants are matched by name: their databases have
// other numbers in each cluster.
#pragma once

#include <memory>

#include "transfer/archive/archive_source.h"
#include "transfer/commands/context.h"

namespace ringhold::transfer {

// The cut for the request. For --tenant, only the flushes of that tenant count.
Result<std::unique_ptr<ArchiveSource>> open_archive(const Context& context, ObjectStore& store,
                                                    CutRequest cut);

// For --tenant: takes only that one of a backup.
Result<void> select_source_tenant(const SourceUsers& users, Selection& selection);
// For --tenant: writes into that one of the cluster.
Result<void> select_target_tenant(const Context& context, Selection& selection);
// Adds to `selection` the tenants of a restore. Those that the cluster lacks are added to it, without users.
Result<void> select_restored_tenants(const Context& context, const SourceUsers& users, Selection& selection);
// Likewise for the owners of `databases` among `tenants`. For --tenant, `selection` already reads from that
// one.
Result<void> select_flushed_tenants(const Context& context, const TenantTable& tenants, DatabaseSet databases,
                                    Selection& selection);

}  // namespace ringhold::transfer
