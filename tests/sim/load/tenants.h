// Tenants: clients who each have a database to themselves, and all use the same names for their keys. Some go
// through a proxy; others use any data server, and tell it that they know about slots.
//
// Each finds in his database what he has written since his last FLUSHDB, and nothing else, wherever the
// database is moved. Nobody in a whole database is redirected. And the IDs of a stream only rise.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/reactor/address.h"
#include "tests/sim/world/sim_world.h"

namespace ringhold::sim {

struct TenantsOptions {
  std::vector<Address> proxies;
  std::vector<Address> servers;
  std::function<void(const std::string&)> complain;
  bool has_pipelines_and_scripts = false;
  bool has_stamped_spread = false;  // database 0 gets stamped writes over all shards
};

class Tenants {
 public:
  Tenants(SimLoop& loop, TenantsOptions options);
  ~Tenants();
  Tenants(const Tenants&) = delete;
  Tenants& operator=(const Tenants&) = delete;

  // They begin, or go on with what they know.
  void start();
  // They ask nothing more.
  void pause() { is_paused_ = true; }

 private:
  class Tenant;

  SimLoop& loop_;
  TenantsOptions options_;
  bool is_paused_ = true;
  std::vector<std::unique_ptr<Tenant>> tenants_;
};

}  // namespace ringhold::sim
