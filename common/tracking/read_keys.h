// Determines the keys that are tracked for a command. The client's process and the shard must agree on these
// keys.
#pragma once

#include "common/command/envelopes.h"

namespace ringhold {

// Calls visit(key) for each key of a read-only command, and for each key that a script declares.
template <typename Visit>
void for_each_read_key(const CommandRow& row, std::span<const std::string_view> args, const Visit& visit) {
  thread_local std::vector<std::uint32_t> positions;
  for_each_command(row, args, [&visit](const CommandRow& inner, std::span<const std::string_view> command) {
    const bool reads = inner.has(kReadOnly) || is_script(inner);
    if (!reads || !key_positions(inner, command, positions)) return;
    for (const std::uint32_t at : positions) visit(command[at]);
  });
  constexpr std::size_t kPositionsKept = 1024;
  if (positions.capacity() > kPositionsKept) positions = std::vector<std::uint32_t>();
}

}  // namespace ringhold
