// Helpers for XADD with IDMP, which prevents a producer's retry from adding a second entry.
#pragma once

#include <optional>
#include <string_view>

#include "dataserver/commands/stream_arguments.h"

namespace ringhold {

// Returns the ID of the entry that `producer` has already added under the idempotent ID `name`, and counts a
// duplicate. Returns nullopt if the stream does not remember such an entry.
std::optional<StreamId> find_duplicate(streams::Stream& stream, std::string_view producer,
                                       std::string_view name, UnixMs now);
// Returns false after replying with an error if the stream cannot remember any more idempotent IDs.
bool can_remember(CommandContext& context, const streams::Stream& stream, std::string_view producer);
// Remembers the entry's idempotent ID. Also forgets a few expired IDs, and the producer's oldest ID if the
// producer has reached its limit.
void remember_produced(streams::Stream& stream, const ProducedEntry& entry, UnixMs now);

}  // namespace ringhold
