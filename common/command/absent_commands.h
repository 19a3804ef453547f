// The commands of Redis 7.0 that Ringhold does not have. A client that calls one is told which feature is
// missing, not that the command is unknown.
#pragma once

#include <string>
#include <string_view>

namespace ringhold {

// What is missing, as the end of a sentence: "Ringhold has no transactions". Empty if Redis does not have the
// command either. In any case; a subcommand as "client|tracking".
std::string what_is_missing_for(std::string_view command);

}  // namespace ringhold
