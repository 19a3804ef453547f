// `ringhold --stat` prints a line of a server's statistics at regular intervals.
#pragma once

#include "client/modes/session.h"

namespace ringhold::client {

// The statistics come from INFO. If the server stops answering, it is asked again on a new connection. The
// exit code is 1 if the first or the last request failed. Without a count, it runs until Ctrl-C.
int run_stat(const Session& session, const Repetition& repetition);

}  // namespace ringhold::client
