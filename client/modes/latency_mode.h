// `ringhold --latency` measures the round-trip time of PING.
#pragma once

#include "client/modes/session.h"

namespace ringhold::client {

// Sends one PING at a time. On a terminal, the statistics are shown in one line that is redrawn. With JSON
// output, only the final statistics are printed. Without a count, it runs until Ctrl-C, or sends 100 PINGs if
// the output is not a terminal. The exit code is 1 if the connection was lost.
int run_latency(const Session& session, const Repetition& repetition);

}  // namespace ringhold::client
