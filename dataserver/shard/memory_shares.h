// The bounds on what a data server holds for commands, beside its keys: each is a share of --buffer-memory.
#pragma once

#include <cstdint>

namespace ringhold {

// Lowers the knobs in limits.h. Call it once, before the server is made.
void fit_limits_into(std::uint64_t buffer_bytes);

}  // namespace ringhold
