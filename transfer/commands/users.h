// The users and revocations of a backup, in a restore.
#pragma once

#include <optional>
#include <string>

#include "transfer/archive/source_users.h"
#include "transfer/commands/context.h"

namespace ringhold::transfer {

// `line` follows ACL, and is harmless to repeat. A dry run checks it, and goes on as if it had been executed.
Result<void> change_users(const Context& context, const std::string& line);

// What the shards are to remember of a load from this backup, until the cluster has users. Also with --users,
// since a restore may be killed before it defines them.
std::optional<LeftOutUsers> users_to_miss(const Context& context, const SourceUsers& users,
                                          const Layout& layout);

// After the keys. With --users, it defines the backup's users and revocations; with --no-users, it waives
// them; otherwise it warns of those that the cluster lacks.
Result<void> settle_users(const Context& context, const SourceUsers& users, Report& report);

// --no-users without a source.
Result<Report> waive_users(const Context& context);

}  // namespace ringhold::transfer
