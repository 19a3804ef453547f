#include "dataserver/load/export_jobs.h"

#include <algorithm>
#include <vector>

#include "common/base/byte_buffer.h"
#include "common/base/limits.h"
#include "dataserver/load/shard_loader.h"

namespace ringhold {

namespace {

std::string encode_job_list(const LoadJobs& jobs, LeftOutUsers left_out) {
  ByteBuffer bytes;
  WireWriter out(bytes);
  write_jobs(out, jobs, left_out);
  return std::string(bytes.view());
}

}  // namespace

std::string encode_export_jobs(const ShardLoader& loader) {
  LoadJobs exports = loader.jobs();
  std::erase_if(exports, [](const LoadJob& job) { return !is_export(job.spec); });
  return encode_job_list(exports, LeftOutUsers::kNone);
}

bool replace_export_jobs(ShardLoader& loader, std::string_view encoded) {
  WireReader in(encoded);
  LoadJobs exports;
  LeftOutUsers unused = LeftOutUsers::kNone;
  if (!read_jobs(in, exports, unused) || !in.done()) return false;
  LoadJobs jobs = loader.jobs();
  std::erase_if(jobs, [](const LoadJob& job) { return is_export(job.spec); });
  // The backup may have jobs that were forgotten before the export began.
  while (jobs.size() + exports.size() > limits::kLoadJobsMax) {
    const auto ended =
        std::find_if(jobs.begin(), jobs.end(), [](const LoadJob& job) { return !job.is_open(); });
    jobs.erase(ended != jobs.end() ? ended : jobs.begin());
  }
  jobs.insert(jobs.end(), exports.begin(), exports.end());
  const std::string all = encode_job_list(jobs, loader.left_out_users());
  WireReader merged(all);
  return loader.read(merged);
}

}  // namespace ringhold
