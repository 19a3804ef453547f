// Merges the replies of several shards into one. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "common/base/byte_buffer.h"
#include "common/command/command_table.h"
#include "common/resp/reply_writer.h"
#include "common/session/outcome.h"

namespace ringhold {

// One shard's share of a command.
struct GatherPart {
  std::vector<std::uint32_t>
      elements;       // Gather::kInOrder: where each of this part's elements stands in the whole
  std::string reply;  // one complete RESP reply
  CommandOutcome outcome = CommandOutcome::kExecuted;
  ErrorKind error = ErrorKind::kNone;
};

// Writes the one reply that the client gets. An error among the replies is the reply (the first, in the order
// of the parts). Gather::kScan expects replies as a data server gives them to a peer: [next cursor, [key,
// position, key, position, ...]]. Precondition: at least one part; `how` is neither kNone nor kRandom.
void merge_replies(Gather how, std::span<const GatherPart> parts, RespVersion resp, ByteBuffer& out);

// The same for Gather::kRandom. Each part is [key or null, number of keys], as a data server replies to a
// peer; the probability of a shard's key is proportional to its number of keys. `random`: a random number.
void choose_key(std::span<const GatherPart> parts, std::uint64_t random, RespVersion resp, ByteBuffer& out);

// For a write: an error for the client if only some parts may have been executed; empty if all parts were
// executed, or none.
std::string why_half_done(std::span<const GatherPart> parts);

}  // namespace ringhold
