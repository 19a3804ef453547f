// FlushedTenants: finds the tenant whose databases a flush has cleared. For code in a task.
#pragma once

#include <map>
#include <string>

#include "common/base/tenants.h"
#include "transfer/archive/catalog.h"

namespace ringhold::transfer {

class FlushedTenants {
 public:
  FlushedTenants(ObjectStore& store, const Catalog& catalog) : store_(store), catalog_(catalog) {}

  // An index has only numbers of databases, so this goes by the topology at the end of the flush's log
  // record. Empty if that gives them to no tenant, or cannot be read.
  std::string name_of(const Id128& cluster, const Flush& flush);

 private:
  const TenantTable& tenants_after(const Volume& volume, const LogRecord& log);

  ObjectStore& store_;
  const Catalog& catalog_;
  std::map<const LogRecord*, TenantTable> tables_;
};

}  // namespace ringhold::transfer
