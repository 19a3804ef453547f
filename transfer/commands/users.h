// Restores the users and certificate revocations of a backup.
#pragma once

#include <optional>
#include <string>

#include "transfer/archive/source_users.h"
#include "transfer/commands/context.h"

namespace ringhold::transfer {

// Executes `ACL line` on the cluster. The command must be safe to repeat. A dry run only validates the
// command, and continues as if it had been executed.
Result<void> change_users(const Context& context, const std::string& line);

// Returns what the shards should record about the backup's users, so that they can warn until the cluster has
// users. This applies with --users too, because a restore may be killed before it has defined the users.
std::optional<LeftOutUsers> left_out_users_to_record(const Context& context, const SourceUsers& users,
                                                     const Layout& layout);

// Called after the keys are loaded. With --users, it defines the backup's users and revocations. With
// --no-users, it clears the warning about them. Otherwise it warns about the users and revocations that the
// cluster lacks.
Result<void> restore_or_report_users(const Context& context, const SourceUsers& users, Report& report);

// Implements `restore --no-users` without a source, which only clears the warning.
Result<Report> waive_users(const Context& context);

}  // namespace ringhold::transfer
