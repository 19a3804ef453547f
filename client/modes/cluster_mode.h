// `ringhold cluster plan|balance|apply|add|remove|pause|resume|forget|show|drain|undrain`: what a
// servers.json would do, and doing it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client/modes/session.h"

namespace ringhold::client {

// When the command returns.
enum class ClusterWait : std::uint8_t {
  kNone,
  kRemoved,  // the servers that are no longer listed may be stopped
  kAll,      // the cluster has become what was asked for, and nothing moves any more
};

// `words` begin with "cluster". `applies` is --apply. Returns the exit code.
int run_cluster(const Session& session, std::vector<std::string> words, ClusterWait wait, bool applies);

}  // namespace ringhold::client
