// A shard executes its part of a transaction after the COMMIT, when nothing can be refused any more. So the
// home asks beforehand whether the part would reach a limit. The question is a probe of the LOCK:
//
//   probe   kPartCheck shares [added count argument ...] ...
//   reply   "+" bytes of the part's replies " " bytes that the whole reply may have | "!" the limit's error
//
// The probe has only the commands that may reach a limit. The shard's leader runs each on trial against the
// locked keys, so none sees the writes before it. `added` is the most that those writes can add to its reply.
// A release without this check answers with an error, and the transaction then goes on unchecked.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "dataserver/commands/handler.h"
#include "dataserver/transactions/transaction_plan.h"

namespace ringhold {

// No command has this name.
inline constexpr std::string_view kPartCheck = "part_check";

// Returns the encoded probe for each share of the plan, or an empty string for a share that needs none.
std::vector<std::string> plan_part_checks(const TransactionPlan& plan);

// Returns the reply to the probe in `context.args`. Changes no key.
std::string run_part_check(CommandContext& context);

// Returns the error that refuses the transaction, or an empty string. `replies` are those to its probes, and
// `bytes_at_home` is the size of the replies that the home has made itself.
std::string_view refusal_by_part_checks(std::span<const std::string_view> replies, std::size_t bytes_at_home);

}  // namespace ringhold
