// Request: one command of ringhold-transfer, as parsed from its command line.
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
inline constexpr std::string_view kAllFlushes = "all";  // Valid only with --forget.

struct Request {
  // True if the request only ends a job that another command has begun. `export --finish` begins a job.
  bool ends_job() const { return verb != Verb::kBackup && (abort || (finish && verb != Verb::kExport)); }
  // True if the selection allows --users. Users refer to database numbers and tenant names, so they can be
  // restored only with the whole cluster or one tenant, without renaming.
  bool may_restore_users() const {
    const Selection& selection = load.selection;
    return selection.source_tenant() == selection.target_tenant() &&
           (selection.takes_all() || !selection.source_tenant().empty());
  }

  Verb verb = Verb::kBackup;
  Endpoint cluster;
  std::string certificate_name;  // The common name in the certificate that this command shows to the cluster.
  // The positional arguments: an archive, files, a Redis URL without its password, or the output file of an
  // export.
  std::vector<std::string> places;
  std::string work_dir;  // An existing directory that only this process uses.
  bool follow = false;
  bool abort = false;

  // Options of backup.
  bool no_snapshot = false;
  std::optional<std::chrono::milliseconds> keep;
  std::optional<std::chrono::milliseconds> snapshot_interval;
  std::optional<std::chrono::milliseconds> give_up_after;

  // Options of restore, import, verify and export. `load.title` and `load.words` are not set.
  LoadRequest load;

  std::string job;  // For restore and import, the id of the job that --abort or --finish refers to.

  // Options of restore.
  bool users = false;
  bool no_users = false;

  // Options of restore, export and backup check.
  std::string to;  // A time, or "before-flush". If empty, the newest point in time is used.
  bool partial = false;
  std::string cluster_id;  // A prefix of the cluster's id, for an archive that contains several clusters.
  std::string from;        // For export, the archive to read instead of the running cluster.
  // For export, the database number that the keys of the --one-redis address get.
  std::optional<std::uint32_t> one_redis_as;
  std::optional<rdb::Dialect> format;  // Only for export.
  bool no_field_deadlines = false;     // Only for export.

  // Options of undo-flush.
  std::string flush;  // A number, a time, kNewestFlush or kAllFlushes. If empty, the user is asked.
  bool list = false;
  bool yes = false;  // Also for restore and import.

  // Options of import and verify. An export also uses `finish`, and the user and passwords for its Redis.
  // If allows_cut_end is true, an append-only file may end in the middle of a command.
  bool allows_cut_end = false;
  bool scan = false;
  bool finish = false;
  bool force = false;  // Also for backup --abort.
  std::string source_user;
  std::optional<std::string> source_password;
  std::optional<std::string> sentinel_password;
};

}  // namespace ringhold::transfer
