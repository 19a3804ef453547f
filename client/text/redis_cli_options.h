// The options of redis-cli 8.8 that the client does not have.
#pragma once

#include <string_view>

namespace ringhold::client {

// If `option` is a redis-cli option that the client lacks, returns advice on what to use instead. Otherwise
// returns an empty string.
std::string_view replacement_of(std::string_view option);

}  // namespace ringhold::client
