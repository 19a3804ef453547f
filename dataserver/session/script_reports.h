// Records the commands that scripts call in the process's statistics, and their denials in the ACL LOG.
#pragma once

#include <cstdint>
#include <functional>

#include "dataserver/session/process_state.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

// `client_with` returns the direct client that has the given id, or null if there is none. The other
// arguments must outlive all scripts.
void report_script_calls(LocalShard& shard, ProcessState& process, const Clock& clock,
                         std::function<const ClientState*(std::uint64_t id)> client_with);

}  // namespace ringhold
