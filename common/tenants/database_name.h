// Names of databases for people and for the labels of metrics.
#pragma once

#include <string>

#include "common/base/database.h"
#include "common/tenants/tenants.h"

namespace ringhold {

inline std::string name_of(Database database) {
  return database == kOneRedis ? "one-redis" : std::to_string(database.number);
}

// For a tenant's database, returns a name such as "shop/0".
inline std::string name_of(Database database, const TenantTable& tenants) {
  const Tenant* owner = tenants.owner(database);
  return owner == nullptr ? name_of(database)
                          : owner->name + "/" + std::to_string(tenants.number_of(database));
}

}  // namespace ringhold
