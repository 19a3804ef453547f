// A Call is one command together with its context. A session creates the Call, and passes it to the
// Dispatcher and the shard.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "common/base/database.h"
#include "common/base/slot.h"
#include "common/base/stamp.h"
#include "common/command/command_table.h"
#include "common/command/effects.h"
#include "common/resp/reply_writer.h"

namespace ringhold {

inline constexpr Stamp kUnstamped{};

// This bit is set in Call::noloop_client if the client has not asked for CLIENT TRACKING … NOLOOP. No client
// id has this bit.
inline constexpr std::uint64_t kWithoutNoloop = std::uint64_t{1} << 63U;

struct Call {
  const CommandRow* row = nullptr;
  std::span<const std::string_view> args;
  Database database;
  RespVersion resp = RespVersion::k2;
  // True if the command does not count as a use of its keys (CLIENT NO-TOUCH).
  bool no_touch = false;
  const Stamp* stamp = &kUnstamped;
  // Identifies the client. Its reads follow its writes: see LocalShard::follows_write.
  std::uint64_t sender = 0;
  // `args` in the encoding of the log, or empty if they have not been encoded yet.
  std::string_view encoded;
  // The positions of the keys in `args`. Set by Dispatcher::find_keys, and valid until its next call.
  std::span<const std::uint32_t> keys;
  // The slot of the keys. Nullopt if the keys are in several slots, or if the command concerns all keys.
  std::optional<Slot> slot;
  // The client's id, or 0 if there is no client. The bit kWithoutNoloop is set unless the client has asked
  // not to receive invalidations for its own writes (CLIENT TRACKING … NOLOOP).
  std::uint64_t noloop_client = 0;
  // True if the keys at `keys` are in several slots. Set by Dispatcher::find_keys.
  bool spans_slots = false;
};

}  // namespace ringhold
