// ExportSource: the keys that an export takes, in the databases that they have in its destination. They come
// from the archive of --from, or from a backup of the running cluster in the work directory. For code in one
// task.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "transfer/commands/context.h"

namespace ringhold::transfer {

class ExportSource {
 public:
  struct Counts {
    std::uint64_t keys = 0;
    std::uint64_t libraries = 0;
  };

  explicit ExportSource(const Context& context) : context_(context) {}

  // Takes a backup with every write that has been acknowledged so far, in place of the previous backup.
  Result<void> refresh();
  // Chooses a cut, and calls `attempt`, which reads it. If a snapshot turns out to be damaged and an older one
  // can stand in, it does both again. Precondition: refresh() has succeeded.
  Result<void> try_snapshots(const std::function<Result<void>()>& attempt);

  // These two refer to the cut that try_snapshots() has chosen last.
  UnixMs time() const { return source_->time_by_clock(); }
  Result<Counts> read(RecordSink& sink, std::string_view stage);

 private:
  Result<void> open();

  const Context& context_;
  std::unique_ptr<ObjectStore> store_;
  std::set<std::string> damaged_;
  std::unique_ptr<ArchiveSource> source_;
  Selection selection_;
};

}  // namespace ringhold::transfer
