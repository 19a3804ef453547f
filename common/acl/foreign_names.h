// The commands and categories of Redis 8 and Valkey 9 that Ringhold lacks, but accepts in ACL rules. A rule
// with one of these names is kept, and has no effect until a release implements the command. Any other
// unknown name is an error.
#pragma once

#include <string_view>

namespace ringhold::acl {

// Returns true if `name` is one of these commands or categories. `name` is in lower case, and has the form
// "command", "command|subcommand" or "@category".
bool is_foreign_name(std::string_view name);

}  // namespace ringhold::acl
