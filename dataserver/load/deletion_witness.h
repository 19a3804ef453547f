// DeletionWitness: is told just before a load or the drop of a tenant deletes keys, so that a replica can
// keep them like those of a flush (dataserver/replica/README.md). A cache has none.
#pragma once

#include <cstdint>

#include "common/base/tenants.h"
#include "dataserver/load/load_job.h"

namespace ringhold {

// Says what has become of a kept flush. It goes through the log, so replicas that are down learn it, too.
struct FlushMark {
  // The values are stored.
  enum class Kind : std::uint8_t {
    kUndone,     // the keys of `databases` have been brought back
    kForgotten,  // its keys are not to be kept
    kLoaded,     // the load that it belongs to has ended with keys in `databases`
  };
  Kind kind = Kind::kUndone;
  std::uint64_t id = 0;     // FlushRecord::id
  std::uint64_t entry = 0;  // this and `number` name a flush whose id is 0
  std::uint32_t number = 0;
  DatabaseSet databases = {};
};

class DeletionWitness {
 public:
  virtual ~DeletionWitness() = default;
  // The databases are closed, and still have the keys of their clients.
  virtual void before_load(const LoadSpec& spec, DatabaseSet databases) = 0;
  // `before` has the tenants that the databases have belonged to.
  virtual void before_drop(const TenantTable& before, DatabaseSet databases) = 0;
  virtual void on_mark(const FlushMark& mark) = 0;
};

}  // namespace ringhold
