// A reply shape is a template that says how the replies of a transaction's parts are combined into the
// client's reply. The shape is stored in the log, so that a new leader can also answer the client.
//
//   shape  piece ...
//   piece  u8 0 | bytes                     literal bytes
//          u8 kind | v count × v part       the next reply of each listed part, combined according to kind:
//                                           1 unchanged, 2 as an array, 3 summed, 4 OK or the first error
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "common/command/command_table.h"

namespace ringhold {

// Appends literal bytes to the reply template `shape`.
void add_text_to_shape(std::string& shape, std::string_view text);
// Appends a placeholder for the next reply of each shard in `parts`. `how` is kNone for the reply of a single
// shard. For a command that was split by keys, it is kInOrder, kSum or kAllOk.
void add_replies_to_shape(std::string& shape, Gather how, std::span<const std::size_t> parts);

// Returns the client's reply. `replies` holds one RESP array for each shard, or an empty string if that
// shard's replies were lost. Returns nullopt if the template `shape` needs a reply that is missing.
std::optional<std::string> fill_shape(std::string_view shape, std::span<const std::string> replies);

}  // namespace ringhold
