// Request: one command of ringhold-transfer, as its command line gives it.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/formats/rdb_forms.h"
#include "transfer/cluster/resp_connection.h"
#include "transfer/load/load_source.h"

namespace ringhold::transfer {

enum class Verb : std::uint8_t {
  kBackup,
  kBackupList,
  kBackupCheck,
  kRestore,
  kImport,
  kVerify,
  kExport,
  kUndoFlush
};

inline constexpr std::string_view kNewestFlush = "newest";
inline constexpr std::string_view kAllFlushes = "all";  // with --forget

struct Request {
  // Whether it only ends a job that another command has begun. `export --finish` begins one.
  bool ends_job() const { return verb != Verb::kBackup && (abort || (finish && verb != Verb::kExport)); }
  // Users refer to databases and tenants by number and name, so they come only with all of these unchanged.
  bool may_restore_users() const {
    const Selection& selection = load.selection;
    return selection.source_tenant() == selection.target_tenant() &&
           (selection.takes_all() || !selection.source_tenant().empty());
  }

  Verb verb = Verb::kBackup;
  Endpoint cluster;
  // An archive; files; a Redis's URL, without its password; the file of an export.
  std::vector<std::string> places;
  std::string work_dir;  // exists, and is this process's alone
  bool follow = false;
  bool abort = false;

  // backup
  bool no_snapshot = false;
  std::optional<std::chrono::milliseconds> keep;
  std::optional<std::chrono::milliseconds> snapshot_interval;
  std::optional<std::chrono::milliseconds> give_up_after;

  // restore, import, verify, export. Its title and words are not set.
  LoadRequest load;

  std::string job;  // restore, import: the id of the one that --abort or --finish means

  // restore
  bool users = false;
  bool no_users = false;

  // restore, export, backup check
  std::string to;  // a time, or before-flush; empty: the newest cut
  bool partial = false;
  std::string cluster_id;  // or its beginning: of an archive that has several clusters
  std::string from;        // export: an archive, in place of the running cluster
  std::optional<std::uint32_t> one_redis_as;
  rdb::Dialect format = rdb::Dialect::kRedis;  // export
  bool no_field_deadlines = false;             // export

  // undo-flush
  std::string flush;  // a number, a time, kNewestFlush or kAllFlushes; empty: the user is asked
  bool list = false;
  bool yes = false;  // also restore, import

  // import, verify. An export uses `finish` too, and logs in to its Redis with the user and passwords.
  bool allows_cut_end = false;
  bool scan = false;
  bool finish = false;
  bool force = false;  // also backup --abort
  std::string source_user;
  std::optional<std::string> source_password;
  std::optional<std::string> sentinel_password;
};

}  // namespace ringhold::transfer
