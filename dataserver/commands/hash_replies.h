// Replies that several hash commands share.
#pragma once

#include <optional>
#include <string_view>

#include "dataserver/commands/handler.h"
#include "dataserver/store/types/hash/hashes.h"

namespace ringhold {

// The fields of a hash, for reading; no fields if the key does not exist. Nullopt after replying that the key
// is not a hash.
std::optional<hashes::Fields> fields_or_error(CommandContext& context, std::string_view key);

// Replies with all fields and values, in pieces if there are many.
void reply_all(CommandContext& context, const hashes::Fields& fields);

}  // namespace ringhold
