// The commands whose source is a running Redis, Sentinel set or Redis Cluster. They must be called from a
// task.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "transfer/load/job_choice.h"
#include "transfer/load/load_source.h"

namespace ringhold::transfer {

// A parsed URL of one of these forms:
// - redis://[[USER:]PASSWORD@]HOST[:PORT], or rediss://... for TLS
// - redis+sentinel://HOST[:PORT][,HOST[:PORT]...]/NAME, or rediss+sentinel://... for TLS
struct RedisUrl {
  std::string text;  // The URL without its user and password.
  bool with_tls = false;
  std::vector<Address> addresses;          // One address, or the addresses of the sentinels.
  std::string sentinel_name;               // The master's name, or empty if there is no Sentinel.
  std::optional<SourceDatabase> database;  // The 3 in redis://HOST/3.
  std::string user;
  std::optional<std::string> password;
  bool has_lone_password = false;  // True for redis://PASSWORD@HOST, which has no colon.
};
bool is_redis_url(std::string_view text);
// Parses the URL of a Redis. Errors never contain the password.
Result<RedisUrl> parse_redis_url(std::string_view text);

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
