// `ringhold cluster plan|apply|add|remove|pause|resume|forget`: what a servers.json would do, and doing it.
#pragma once

#include <string>
#include <vector>

#include "client/modes/session.h"

namespace ringhold::client {

// Whether these are the client's own words, rather than a command that is sent as it is.
bool is_about_cluster(const std::vector<std::string>& words);

// `words` begin with "cluster". `waits`: returns when the cluster has become what was asked for, and nothing
// moves any more. Returns the exit code.
int run_cluster(const Session& session, std::vector<std::string> words, bool waits);

}  // namespace ringhold::client
