#include "transfer/process/option_uses.h"

#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>

#include "common/base/text.h"
#include "transfer/redis/redis_commands.h"

namespace ringhold::transfer {

namespace {

constexpr std::string_view kOfLoads = "replace merge skip again ttl";
constexpr std::string_view kOfBuckets = "s3-endpoint s3-region s3-credentials s3-host-style s3-kms-key s3-ca";
constexpr std::string_view kOfRunningSources =
    "source-user source-password-file sentinel-password-file source-ca source-cert source-key";

// True for a server's backup file or data directory. A data directory that also contains an archive counts as
// an archive.
bool is_of_a_server(const std::string& place) {
  std::error_code ignored;
  return std::filesystem::is_regular_file(place, ignored) ||
         (std::filesystem::exists(place + "/raft", ignored) &&
          !std::filesystem::exists(place + "/index", ignored));
}

// --abort and --finish read no source. Neither does `restore --no-users` without a SOURCE.
void add_job_uses(const Request& request, std::vector<OptionUse>& uses) {
  const bool goes_on = !request.ends_job();
  const bool has_source = request.verb != Verb::kRestore || !request.places.empty();
  for (const std::string_view names :
       {kOfLoads, kOfBuckets, kOfRunningSources,
        std::string_view("forget flush users to partial cluster encryption-key scan allow-cut-end")}) {
    uses.push_back({names, goes_on, "with --abort or --finish"});
    uses.push_back({names, has_source, "without a SOURCE"});
  }
  uses.insert(
      uses.end(),
      {{"no-users", goes_on, "with --abort"},
       {"database tenant match shard", has_source || !goes_on, "without a SOURCE", IfUnused::kRefuse},
       {"database tenant match shard", request.job.empty(), "with --job, which names the job exactly"},
       {"keep no-snapshot", !request.abort, "with --abort"}});
}

void add_archive_uses(const Request& request, std::vector<OptionUse>& uses) {
  constexpr std::string_view kScheme = "s3://";
  const std::string first = request.places.empty() ? "" : request.places.front();
  const std::string& archive = request.verb == Verb::kExport ? request.from : first;
  const bool is_bucket = equals_ignore_case(archive.substr(0, kScheme.size()), kScheme);
  const bool writes = request.verb == Verb::kBackup;
  const bool is_archive = request.verb != Verb::kRestore || !is_of_a_server(archive);
  uses.insert(
      uses.end(),
      {{"s3-kms-key", is_bucket || !writes,
        "on a directory, so the backup would not be encrypted: use --encryption-key", IfUnused::kRefuse},
       {kOfBuckets, is_bucket, "unless the archive is s3://BUCKET"},
       {"s3-kms-key", writes, "when the archive is only read"},
       {"cluster encryption-key", is_archive, "on a server's backup file or data directory"}});
}

void add_source_uses(const Request& request, std::vector<OptionUse>& uses) {
  const Result<RedisUrl> url = parse_redis_url(request.places.empty() ? "" : request.places.front());
  const bool is_export = request.verb == Verb::kExport;
  uses.insert(
      uses.end(),
      {{kOfRunningSources, url.ok() || is_export, "unless the source is a running Redis"},
       {"allow-cut-end", !url.ok(), "when the source is a running Redis"},
       {"source-ca source-cert source-key target-ca target-cert target-key", url.ok() && url->with_tls,
        "without TLS: the URL must begin with rediss"},
       {"sentinel-password-file", url.ok() && !url->sentinel_name.empty(), "unless the URL names sentinels"},
       {"source-user", request.source_password.has_value(), "without a password for the source"},
       {"target-user", request.source_password.has_value(), "without a password for the target"},
       {"target-user target-password-file", url.ok() || !is_export, "unless the target is a running Redis"},
       {"format", !url.ok(), "when the target is a running Redis"}});
}

}  // namespace

std::vector<OptionUse> option_uses(const Options& options) {
  const Request& request = options.request;
  const bool undoes = request.verb == Verb::kUndoFlush;
  std::vector<OptionUse> uses = {
      // The client passes these options on to every command.
      {"json addr ca cert key"},
      // These options select the action, or their misuse is refused before this table is used.
      {"follow abort finish force job list from snapshot-every give-up-after"},
      {"yes dry-run format no-field-deadlines one-redis-as"},
      {"user", request.cluster.password.has_value(), "without a password in RINGHOLD_PASSWORD"},
      {"work-dir", options.needs_work_dir(),
       "here: only an import, and an export of the running cluster, use it"},
      {kOfLoads, !request.list, "with --list"},
      {kOfLoads, !undoes || !request.load.forgets, "with --forget"},
  };
  add_job_uses(request, uses);
  add_archive_uses(request, uses);
  add_source_uses(request, uses);
  return uses;
}

}  // namespace ringhold::transfer
