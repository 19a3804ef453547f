// `ringhold --latency`: how long PING takes, as this client sees it.
#pragma once

#include "client/modes/session.h"

namespace ringhold::client {

// One PING at a time; on a terminal the figures so far stand in one line that is drawn anew, at the end in a
// last one. With kJson the end's alone, as a document. The exit code is 1 if the connection was lost.
// Without a count: until Ctrl-C, or 100 where the output is no terminal.
int run_latency(const Session& session, const Repetition& repetition);

}  // namespace ringhold::client
