// `ringhold --stat`: a server's figures, a line at a time.
#pragma once

#include "client/modes/session.h"

namespace ringhold::client {

// From INFO, of the server that is asked. One that no longer answers is asked again, on a new connection; the
// exit code is 1 if it did not answer at the beginning, or at the end. Without a count: until Ctrl-C.
int run_stat(const Session& session, const Repetition& repetition);

}  // namespace ringhold::client
