// The limits on reads whose replies are kept in the log (see "Chains" in README.md). Only a leader uses them.
#pragma once

#include <cstddef>

#include "common/base/limits.h"

namespace ringhold::limits {

// Logging a larger reply would cost more than the commit that keeping the reply saves.
inline constinit Knob kept_read_bytes_max = 64 * kKiB;
// Reads are kept only while the kept replies of proxies use less than this fraction of their room, because
// writes need the rest.
inline constexpr std::size_t kKeptReadsShare = 4;

}  // namespace ringhold::limits
