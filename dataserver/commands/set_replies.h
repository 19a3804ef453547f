// Replies that several set commands share.
#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/handler.h"
#include "dataserver/store/store.h"
#include "dataserver/store/types/set/set_members.h"

namespace ringhold {

// The members of a set, for reading; no members if the key does not exist. Nullopt after replying that the
// key is not a set.
std::optional<SetMembers> members_or_error(CommandContext& context, std::string_view key,
                                           Use use = Use::kRead);
// The same for several sets.
std::optional<std::vector<SetMembers>> members_or_error(CommandContext& context,
                                                        std::span<const std::string_view> keys);

// Replies with all members, as a set.
void reply_members(CommandContext& context, BoundedReply& bound, const SetMembers& set);

}  // namespace ringhold
