// ExportSource: reads the keys that an export selects, with the database numbers that they get in the
// destination. The keys come from the archive or the backup file of --from, or from a backup of the running cluster in the work
// directory. Its functions block, so they must be called from a single task (transfer/base/tasks.h).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "transfer/archive/server_files.h"
#include "transfer/commands/context.h"

namespace ringhold::transfer {

class ExportSource {
 public:
  // For each database of the destination that has keys, the number by which --database refers to their source.
  using Origins = std::map<std::uint32_t, SourceDatabase>;
  struct Counts {
    std::uint64_t keys = 0;
    std::uint64_t libraries = 0;
    Origins origins = {};
  };

  explicit ExportSource(const Context& context) : context_(context) {}

  // Takes a backup with every write that has been acknowledged so far, which replaces the previous backup.
  // With --from, it only opens that archive.
  Result<void> refresh();
  // Chooses the snapshots and logs for the export's point in time, and calls `attempt`, which reads them. If
  // a snapshot turns out to be damaged, both steps are repeated without that snapshot. Precondition:
  // refresh() has succeeded.
  Result<void> try_snapshots(const std::function<Result<void>()>& attempt);

  // time() and read() refer to the point in time that try_snapshots() has chosen last.
  UnixMs time() const { return file_.source != nullptr ? file_.time : source_->time_by_clock(); }
  // Returns how far the running cluster's clock is ahead of this machine's. It is 0 for the archive of --from.
  UnixMs clock_lead() const { return context_.request.from.empty() ? source_->cut().time - time() : 0; }
  Result<Counts> read(RecordSink& sink, std::string_view stage);

 private:
  Result<void> open();
  void advise_renumbering(const Origins& origins);
  bool is_from_file() const;
  Result<void> open_file();

  const Context& context_;
  std::unique_ptr<ObjectStore> store_;
  std::set<std::string> damaged_snapshots_;
  std::unique_ptr<ArchiveSource> source_;
  ServerFiles file_;  // Takes the place of `source_` if --from names a backup file.
  Selection selection_;
  bool has_advised_renumbering_ = false;
};

// Returns the database with which the URL of the export's target ends, if any.
std::optional<SourceDatabase> database_of_target(const Request& request);

}  // namespace ringhold::transfer
