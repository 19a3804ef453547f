// FlushedTenants: finds the tenant whose databases a flush has cleared. It may be used only from a task.
#pragma once

#include <map>
#include <string>

#include "common/tenants/tenants.h"
#include "transfer/archive/catalog.h"

namespace ringhold::transfer {

class FlushedTenants {
 public:
  FlushedTenants(ObjectStore& store, const Catalog& catalog) : store_(store), catalog_(catalog) {}

  // Returns the tenant's name, or an empty string if the databases belong to no tenant or the topology cannot
  // be read. An index stores only database numbers, so the name comes from the topology at the end of the log
  // record that contains the flush.
  std::string name_of(const Id128& cluster, const Flush& flush);

 private:
  const TenantTable& tenants_after(const Volume& volume, const LogRecord& log);

  ObjectStore& store_;
  const Catalog& catalog_;
  std::map<const LogRecord*, TenantTable> tenants_by_log_;
};

}  // namespace ringhold::transfer
