// Selects the job that --abort or --finish refers to, and implements --abort.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "dataserver/load/export_jobs.h"
#include "transfer/base/report.h"
#include "transfer/load/selection.h"
#include "transfer/load/target.h"

namespace ringhold::transfer {

// A filter for jobs, built from the command line. If the command line does not describe a job, every job
// matches.
class JobChoice {
 public:
  // `id` is the argument of --job, or empty. `places` are the sources that the command line names.
  JobChoice(std::string id, const std::vector<std::string>& places, const Selection& selection);

  bool fits(const LoadSpec& spec) const;
  // Returns the matching job among `jobs`, or nullopt if no job matches. If several jobs match, returns an
  // error that lists them.
  Result<std::optional<LoadSpec>> among(std::vector<LoadSpec> jobs) const;

 private:
  std::string id_;
  std::vector<std::string> phrases_;  // The phrases that a job's title must contain.
};

// Returns the error for the case that none of the `open` jobs matches the command line.
Error no_such_job(const std::vector<LoadSpec>& open);

// Returns the error for a command that the job of an export keeps from running.
Error closed_by_export_error(const LoadSpec& job);

// Aborts the open restore or import that `choice` selects. It refuses to abort an export.
Result<Report> abort_load(Cluster& cluster, const JobChoice& choice);

}  // namespace ringhold::transfer
