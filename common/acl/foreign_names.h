// The commands and categories that rules from Redis 8 and Valkey 9 may name although Ringhold lacks them.
// Such a rule is kept, and has no effect until a release has the command. Other unknown names are mistakes.
#pragma once

#include <string_view>

namespace ringhold::acl {

// `name` is in lower case: a command, "command|subcommand" or "@category".
bool is_foreign_name(std::string_view name);

}  // namespace ringhold::acl
