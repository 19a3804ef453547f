// Restores the users and certificate revocations of a backup.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "transfer/archive/source_users.h"
#include "transfer/commands/context.h"
#include "transfer/commands/users_plan.h"

namespace ringhold::transfer {

// Executes `ACL line` on the cluster. The command must be safe to repeat. A dry run only validates the
// command, and continues as if it had been executed.
Result<void> change_users(const Context& context, const std::string& line);

// The users' part of one attempt to restore. The users are in force before the first key is loaded. Only the user who
// runs the restore is changed afterwards, because the backup may take its rights away.
class UserRestore {
 public:
  explicit UserRestore(const Context& context) : context_(context) {}

  // Call one of these two functions when the source has been opened. `users` are those of the source's topology.
  // `is_own` is true if the archive is of the cluster that is being restored.
  Result<void> read_archive(ObjectStore& store, const ArchiveSource& archive, const SourceUsers& users,
                            bool is_own);
  Result<void> read_files(const SourceUsers& users);

  Result<void> before_keys();
  // Also does the work of before_keys() if no key had to be loaded, as in a dry run.
  Result<Report> after_keys(Result<Report> report);

 private:
  Result<void> execute(std::vector<std::string>& lines);
  Result<void> finish(Report& report);

  const Context& context_;
  BackupUsers backup_;
  std::optional<UsersPlan> plan_;
};

// Implements `restore --no-users` without a source, which only clears the warning that a restore of an earlier
// release has left.
Result<Report> waive_users(const Context& context);

}  // namespace ringhold::transfer
