// Decides which users and revocations a restore defines. docs/backups.md has the rules. The aim of the default is
// that the restored keys admit nobody whom the backup shuts out, and that the cluster's other keys admit nobody new.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/acl/user_set.h"
#include "transfer/commands/request.h"

namespace ringhold::transfer {

struct BackupUsers {
  acl::UserSet restored;  // The users at the point in time that is restored.
  acl::UserSet newest;    // The last users that the backup has. Rights that were taken away since stay away.
  bool is_own = false;    // True if the backup is of the cluster that is being restored.
};

struct UsersPlan {
  // The arguments of the ACL commands to execute before and after the keys are loaded.
  std::vector<std::string> first;
  std::vector<std::string> last;
  std::vector<std::string> warnings;
  std::uint64_t users = 0;
  std::uint64_t revocations = 0;
  std::uint64_t users_left_out = 0;
  std::uint64_t revocations_left_out = 0;
};

// `running` are the cluster's users. Fails if the restore must not begin.
Result<UsersPlan> plan_users(const Request& request, const BackupUsers& backup, const acl::UserSet& running);

}  // namespace ringhold::transfer
