// ExportDestination: where an export goes, which is a file or a running Redis. For code in one task.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "transfer/commands/export_source.h"
#include "transfer/export/closing_job.h"

namespace ringhold::transfer {

// The methods are called in this order. A report with a `failure` ends the export like an error.
class ExportDestination {
 public:
  virtual ~ExportDestination() = default;
  // Checks what does not depend on the keys. Returns a report if there is nothing left to do.
  virtual Result<std::optional<Report>> prepare() = 0;
  // Reads all keys, and reports what write() would do. It changes nothing, and may be left out.
  virtual Result<Report> rehearse(ExportSource& source) = 0;
  // Writes all keys, but the destination does not count as complete yet.
  virtual Result<Report> write(ExportSource& source) = 0;
  virtual Result<void> commit() = 0;
  // Cleans up after a failure of any step. Returns a sentence if the destination is left incomplete.
  virtual std::string give_up() = 0;
};

std::unique_ptr<ExportDestination> make_file_destination(const Context& context);
// `closing` is null if the export reads an archive.
std::unique_ptr<ExportDestination> make_redis_destination(const Context& context, ClosingJob* closing);

// "wrote 5 keys and 0 libraries to dump.rdb (1 KB), as of ..."
Report export_report(std::string_view verb, std::string_view destination, const ExportSource::Counts& counts,
                     std::uint64_t bytes, UnixMs time);

}  // namespace ringhold::transfer
