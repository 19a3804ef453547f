// Which job --abort or --finish means, and --abort itself.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "transfer/base/report.h"
#include "transfer/load/selection.h"
#include "transfer/load/target.h"

namespace ringhold::transfer {

// What the command line says of a job. Where it says nothing, each job fits.
class JobChoice {
 public:
  // `id`: of --job, or empty. `places`: the sources that it names.
  JobChoice(std::string id, const std::vector<std::string>& places, const Selection& selection);

  bool fits(const LoadSpec& spec) const;
  // The one of `jobs` that fits; nullopt if none does. The error for several lists them.
  Result<std::optional<LoadSpec>> among(std::vector<LoadSpec> jobs) const;

 private:
  std::string id_;
  std::vector<std::string> phrases_;  // of the title
};

// Whether it is the job by which `ringhold export --finish` has closed the cluster.
inline bool is_export(const LoadSpec& spec) {
  return spec.title.starts_with("export ");
}

// The error if these jobs are open, and none of them is the one that was named.
Error no_such_job(const std::vector<LoadSpec>& open);

// Gives up an open job, whichever command has begun it.
Result<Report> abort_load(Cluster& cluster, const JobChoice& choice);

}  // namespace ringhold::transfer
