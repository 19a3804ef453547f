// `ringhold cluster plan|balance|apply|add|remove|pause|resume|forget|show|drain|undrain`: shows what a
// servers.json would change, and changes the cluster.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client/modes/session.h"

namespace ringhold::client {

// Says how long the command waits before it returns.
enum class ClusterWait : std::uint8_t {
  kNone,
  kRemoved,  // Wait until the servers that were removed from servers.json may be stopped.
  kAll,      // Wait until the cluster matches the request and no slots are moving.
};

// `words` begins with "cluster". `applies` is true for --apply. Returns the exit code.
int run_cluster(const Session& session, std::vector<std::string> words, ClusterWait wait, bool applies);

}  // namespace ringhold::client
