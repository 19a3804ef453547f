// Compares a cluster's reply with the oracle's, as closely as the command's row allows, and tells which
// errors are no result at all.
#pragma once

#include <string>

#include "common/resp/reply_parser.h"
#include "tests/sim/everything/call.h"

namespace ringhold::sim {

// Times differ by this much at most: by the shards' clocks, and by how long a command took.
// Exempt by docs/replication.md: "Keys expire by the leader's clock."
inline constexpr std::int64_t kTimeSlackMs = 60'000;

// `is_through_lua`: a script has passed the reply on.
bool replies_match(const Call& call, const ReplyValue& expected, const ReplyValue& got, bool is_through_lua);

// The command may have been executed, or may still be.
bool is_uncertain(const ReplyValue& reply);
// The shard was not available.
bool is_unavailable(const ReplyValue& reply);
// The command was refused for the state of the cluster or for a limit, which the oracle does not have.
bool is_refusal(const ReplyValue& reply);
// Whether it is the error of a limit that Redis lacks.
bool is_own_limit(const ReplyValue& reply);
// What such an error says beyond that.
bool claims_execution(const ReplyValue& reply);
bool claims_no_effect(const ReplyValue& reply);

// For messages: a long one is cut.
std::string describe_reply(const ReplyValue& reply);

}  // namespace ringhold::sim
