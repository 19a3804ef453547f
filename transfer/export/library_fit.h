// Finds the function libraries that Ringhold runs and another server does not. This code does no I/O.
#pragma once

#include <optional>
#include <string_view>

#include "transfer/export/redis_abilities.h"
#include "transfer/files/exported_value.h"

namespace ringhold::transfer {

// Returns why a server with these global variables could not load the library, or not run its functions.
std::optional<Misfit> library_misfit(std::string_view code, const LuaGlobals& globals);

}  // namespace ringhold::transfer
