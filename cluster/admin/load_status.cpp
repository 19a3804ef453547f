#include "cluster/admin/load_status.h"

#include <algorithm>
#include <chrono>

namespace ringhold {

bool is_stalled(const JobStatus& job) {
  return std::chrono::milliseconds(job.silent_ms) > limits::kLoadSilenceMax;
}

std::vector<JobStatus> jobs_of(const std::vector<ShardStatus>& shards) {
  std::vector<JobStatus> jobs;
  for (const ShardStatus& shard : shards) {
    for (const JobStatus& job : shard.jobs) {
      const auto known = std::ranges::find(jobs, job.title, &JobStatus::title);
      if (known == jobs.end()) {
        jobs.push_back(job);
        continue;
      }
      const std::int64_t silent_ms = std::max(known->silent_ms, job.silent_ms);
      const auto keys = known->keys && job.keys ? std::optional(*known->keys + *job.keys) : std::nullopt;
      if (known->error.empty() && !job.error.empty()) *known = job;
      known->silent_ms = silent_ms;
      known->keys = keys;
    }
  }
  const auto rank = [](const JobStatus& job) { return !job.error.empty() ? 0 : is_stalled(job) ? 1 : 2; };
  std::stable_sort(jobs.begin(), jobs.end(),
                   [&rank](const JobStatus& a, const JobStatus& b) { return rank(a) < rank(b); });
  return jobs;
}

LeftOutUsers still_left_out(const std::vector<ShardStatus>& shards, const acl::UserSet& users) {
  LeftOutUsers left_out = LeftOutUsers::kNone;
  for (const ShardStatus& shard : shards) left_out = std::max(left_out, shard.left_out_users);
  return users.has_replacement_for(left_out) ? LeftOutUsers::kNone : left_out;
}

void write_job_metrics(MetricsWriter& out, std::span<const JobStatus> jobs) {
  const auto is_stuck = [](const JobStatus& job) { return !job.error.empty() || is_stalled(job); };
  out.family("ringhold_load_jobs_stuck", MetricsWriter::Kind::kGauge,
             "Restores and imports that have failed, or whose process has stopped.")
      .sample(static_cast<double>(std::ranges::count_if(jobs, is_stuck)));
}

}  // namespace ringhold
