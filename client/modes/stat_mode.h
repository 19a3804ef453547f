// `ringhold --stat`: a server's figures, a line at a time.
#pragma once

#include <chrono>
#include <cstdint>

#include "client/modes/session.h"

namespace ringhold::client {

struct StatOptions {
  std::uint32_t count = 0;  // of lines; 0: until Ctrl-C
  std::chrono::milliseconds interval{1000};
};

// From INFO, of the server that is asked. One that no longer answers is asked again, on a new connection; the
// exit code is 1 if it did not answer at the beginning, or at the end.
int run_stat(const Session& session, const StatOptions& options);

}  // namespace ringhold::client
