// A DeletionWitness is notified just before a restore, an import or the deletion of a tenant removes keys. A
// replica uses the notification to keep the keys for undo-flush (dataserver/replica/README.md). A cache has
// no DeletionWitness.
#pragma once

#include <cstdint>

#include "common/tenants/tenants.h"
#include "dataserver/load/load_job.h"

namespace ringhold {

// A FlushMark changes the status of a flush that undo-flush can still undo. The mark goes through the log, so
// a replica that is down receives it later.
struct FlushMark {
  // These values are written to disk, so do not renumber them.
  enum class Kind : std::uint8_t {
    kUndone,     // The keys of `databases` have been restored.
    kForgotten,  // The flushed keys are no longer to be kept.
    kLoaded,     // The restore or import that caused the flush has ended, and has left keys in `databases`.
  };
  Kind kind = Kind::kUndone;
  // Identifies the flush on all shards (FlushRecord::id), or is 0.
  std::uint64_t id = 0;
  // A flush whose id is 0 is identified by its log entry and its number within that entry.
  std::uint64_t entry = 0;
  std::uint32_t number = 0;
  DatabaseSet databases = {};
};

class DeletionWitness {
 public:
  virtual ~DeletionWitness() = default;
  // Called when the databases have been closed to clients for a restore or import, but still contain their
  // old keys.
  virtual void before_load(const LoadSpec& spec, DatabaseSet databases) = 0;
  // Called before the databases of deleted tenants are emptied. `before` still lists those tenants.
  virtual void before_drop(const TenantTable& before, DatabaseSet databases) = 0;
  // Called when the status of an earlier flush changes, for example because the flush was undone.
  virtual void on_mark(const FlushMark& mark) = 0;
};

}  // namespace ringhold
