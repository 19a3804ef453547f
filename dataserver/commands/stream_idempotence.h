// How XADD with IDMP keeps a producer's retry from adding a second entry.
#pragma once

#include <optional>
#include <string_view>

#include "dataserver/commands/stream_arguments.h"

namespace ringhold {

// The ID of the entry that has been added under these names, unless it has been forgotten. Counts a
// duplicate.
std::optional<StreamId> find_duplicate(streams::Stream& stream, std::string_view producer,
                                       std::string_view name, UnixMs now);
// False after replying that the stream remembers too much.
bool can_remember(CommandContext& context, const streams::Stream& stream, std::string_view producer);
// Forgets some that are over, and the producer's oldest if it has too many.
void remember_produced(streams::Stream& stream, const ProducedEntry& entry, UnixMs now);

}  // namespace ringhold
