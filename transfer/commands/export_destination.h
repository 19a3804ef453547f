// ExportDestination: the RDB file or the running Redis that an export writes to. Its functions block, so they
// must be called from a single task (transfer/base/tasks.h).
#pragma once

#include <memory>
#include <string>

#include "transfer/commands/export_source.h"
#include "transfer/export/closing_job.h"

namespace ringhold::transfer {

// The methods are called in this order. A report with a `failure` ends the export like an error.
class ExportDestination {
 public:
  virtual ~ExportDestination() = default;
  // Makes the checks that do not depend on the keys.
  virtual Result<void> prepare() = 0;
  // Reads all keys, and reports what write() would do. It changes nothing, and calling it is optional.
  virtual Result<Report> dry_run(ExportSource& source) = 0;
  // Writes all keys, and then looks whether the destination has them. It does not count as complete until commit() is called.
  virtual Result<Report> write(ExportSource& source) = 0;
  // Says what write() has left out because of --skip, such as "3 keys", or returns an empty string.
  virtual std::string describe_skipped() const = 0;
  // Marks the destination as complete, and looks whether that has lasted.
  virtual Result<void> commit() = 0;
  // Cleans up after any of the functions above has failed. If the destination is left incomplete, returns a
  // sentence that tells the user so. Otherwise returns an empty string.
  virtual std::string clean_up_after_failure() = 0;
};

std::unique_ptr<ExportDestination> make_file_destination(const Context& context);
// Returns a destination for a running Redis. `closing` is null if the export reads an archive.
std::unique_ptr<ExportDestination> make_redis_destination(const Context& context, ClosingJob* closing);

// Fails if the export must not overwrite its destination, because applications may have switched to it.
// `is_unfinished` is true if all that would be overwritten has the marker of an unfinished export.
Result<void> check_may_overwrite(const Context& context, bool is_unfinished);

// Returns a report with a line such as "wrote 5 keys and 0 libraries to dump.rdb (1 KB), as of ...".
Report export_report(std::string_view verb, std::string_view destination, const ExportSource::Counts& counts,
                     std::uint64_t bytes, UnixMs time);

}  // namespace ringhold::transfer
