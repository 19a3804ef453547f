// The options of redis-cli 8.8 that the client does not have.
#pragma once

#include <string_view>

namespace ringhold::client {

// Returns advice on what to use instead of `option`, or an empty string if the option is not in that list.
std::string_view replacement_of(std::string_view option);

}  // namespace ringhold::client
