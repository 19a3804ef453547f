// Enters what scripts call into the process's statistics and its ACL LOG.
#pragma once

#include <cstdint>
#include <functional>

#include "dataserver/session/process_state.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

// `client_with`: the client of this server that has this id, or null. The rest must outlive all scripts.
void report_script_calls(LocalShard& shard, ProcessState& process, const Clock& clock,
                         std::function<const ClientState*(std::uint64_t id)> client_with);

}  // namespace ringhold
