// A DeletionWitness is notified just before a load or the deletion of a tenant removes keys. A replica uses
// this to keep the keys for undo-flush (dataserver/replica/README.md). A cache has no witness.
#pragma once

#include <cstdint>

#include "common/tenants/tenants.h"
#include "dataserver/load/load_job.h"

namespace ringhold {

// Records what has happened to a kept flush. A mark goes through the log, so that replicas that are down
// receive it later.
struct FlushMark {
  // These values are written to disk, so do not renumber them.
  enum class Kind : std::uint8_t {
    kUndone,     // The keys of `databases` have been restored.
    kForgotten,  // The flushed keys are no longer to be kept.
    kLoaded,     // The load that caused the flush has ended, and has left keys in `databases`.
  };
  Kind kind = Kind::kUndone;
  // See FlushRecord::id.
  std::uint64_t id = 0;
  // A flush whose id is 0 is identified by its log entry and its number within that entry.
  std::uint64_t entry = 0;
  std::uint32_t number = 0;
  DatabaseSet databases = {};
};

class DeletionWitness {
 public:
  virtual ~DeletionWitness() = default;
  // Called when the databases are closed for a load, but still contain their old keys.
  virtual void before_load(const LoadSpec& spec, DatabaseSet databases) = 0;
  // Called before the databases of deleted tenants are emptied. `before` still lists those tenants.
  virtual void before_drop(const TenantTable& before, DatabaseSet databases) = 0;
  virtual void on_mark(const FlushMark& mark) = 0;
};

}  // namespace ringhold
