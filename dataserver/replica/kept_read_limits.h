// The limits of kept reads, with the reasons for their values. Only a leader acts on them.
#pragma once

#include <cstddef>

#include "common/base/limits.h"

namespace ringhold::limits {

// A larger reply would cost the log more than the commit that keeping it saves.
inline constinit Knob kKeptReadBytesMax = 64 * kKiB;
// Reads are kept while the kept replies of proxies take less than this part of their room: writes need the
// rest.
inline constexpr std::size_t kKeptReadsShare = 4;

}  // namespace ringhold::limits
