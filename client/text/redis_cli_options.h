// The options of redis-cli 8.8 that the client does not have.
#pragma once

#include <string_view>

namespace ringhold::client {

// What to use instead of `option`; empty if it is not one of them.
std::string_view replacement_of(std::string_view option);

}  // namespace ringhold::client
