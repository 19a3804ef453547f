// The commands whose source is a running Redis, Sentinel set or Redis Cluster. They must be called from a
// task.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/reactor/redis_url.h"
#include "transfer/load/job_choice.h"
#include "transfer/load/load_source.h"

namespace ringhold::transfer {

struct RedisSourceOptions {
  RedisUrl url;  // Its user and password are the effective ones, after applying the options.
  std::optional<std::string> sentinel_password;
  Network* network = nullptr;
  std::string work_dir;  // An existing directory that only this process uses.
  bool follow = false;
  bool scan = false;
  // Returns true after SIGTERM. An import with --follow then returns, and leaves its job open.
  std::function<bool()> is_stopping;
  std::string_view command = "import";  // The subcommand whose --help explains the passwords.
};

Result<Report> import_redis(Cluster& cluster, Progress& progress, const LoadRequest& request,
                            const RedisSourceOptions& options);
// Implements `ringhold import --finish [--force]`.
Result<Report> finish_import(Cluster& cluster, Progress& progress, const JobChoice& choice, bool is_forced);
// Implements `ringhold verify`. If there are differences, the report has `failure` set.
Result<Report> verify_redis(Cluster& cluster, Progress& progress, const Selection& selection,
                            const RedisSourceOptions& options);

}  // namespace ringhold::transfer
