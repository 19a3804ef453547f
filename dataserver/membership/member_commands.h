// MEMBER ADD, REMOVE and TRANSFER on a data server. MEMBER LIST is in cluster/admin. In a cluster with a
// topology, the proxy carries out ADD and REMOVE. In both functions, `shard` is null on a cache.
#pragma once

#include <span>
#include <string_view>

#include "common/base/result.h"
#include "common/command/command_table.h"
#include "common/reactor/address.h"
#include "common/resp/reply_writer.h"
#include "dataserver/shard/durable_shard.h"

namespace ringhold {

// Executes MEMBER REMOVE or TRANSFER, and writes one reply. Precondition: the client's role has been checked.
void execute_member_command(DurableShard* shard, const CommandRow& row,
                            std::span<const std::string_view> args, ReplyWriter& reply);
// Validates MEMBER ADD, and returns the address to pass to MemberKeeper::invite().
Result<Address> server_to_invite(DurableShard* shard, std::span<const std::string_view> args);

}  // namespace ringhold
