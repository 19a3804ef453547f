// The limits on reads whose replies are kept in the log (see "Chains" in README.md). Only a leader uses them.
#pragma once

#include <cstddef>

#include "common/base/limits.h"

namespace ringhold::limits {

// The maximum size of a read's reply that is stored in the log for retries. Logging a larger reply would cost
// more than the commit that storing the reply saves.
inline constinit Knob kept_read_bytes_max = 64 * kKiB;
// A shard has limited memory for the replies that it stores for proxies' retries. It stores the reply to a
// read only while less than 1/kKeptReadsShare of that memory is in use, because writes need the rest.
inline constexpr std::size_t kKeptReadsShare = 4;

}  // namespace ringhold::limits
