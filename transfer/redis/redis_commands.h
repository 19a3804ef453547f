// The commands that have a running Redis, Sentinel set or Redis Cluster as their source. For code in a task.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "transfer/load/job_choice.h"
#include "transfer/load/load_source.h"

namespace ringhold::transfer {

// redis://[USER[:PASSWORD]@]HOST[:PORT], rediss://..., redis+sentinel://HOST[:PORT][,HOST[:PORT]...]/NAME,
// and rediss+sentinel://...
struct RedisUrl {
  std::string text;  // without user and password
  bool with_tls = false;
  std::vector<Address> addresses;          // one, or those of the sentinels
  std::string sentinel_name;               // empty: no Sentinel
  std::optional<SourceDatabase> database;  // redis://HOST/3
  std::string user;
  std::optional<std::string> password;
};
bool is_redis_url(std::string_view text);
// Errors never have the password.
Result<RedisUrl> parse_redis_url(std::string_view text);

struct RedisSourceOptions {
  RedisUrl url;  // with the user and password that count
  std::optional<std::string> sentinel_password;
  Network* network = nullptr;
  std::string work_dir;  // exists, and is this process's alone
  bool follow = false;
  bool scan = false;
  std::function<bool()>
      is_stopping;  // SIGTERM has come: an import that follows returns, and leaves its job open
  std::string_view command = "import";  // whose --help explains the passwords
};

Result<Report> import_redis(Cluster& cluster, Progress& progress, const LoadRequest& request,
                            const RedisSourceOptions& options);
// `ringhold import --finish [--force]`
Result<Report> finish_import(Cluster& cluster, Progress& progress, const JobChoice& choice, bool is_forced);
// Differences are a Report::failure.
Result<Report> verify_redis(Cluster& cluster, Progress& progress, const Selection& selection,
                            const RedisSourceOptions& options);

}  // namespace ringhold::transfer
