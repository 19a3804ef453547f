// Shows each field of a hash next to its value at the prompt. RESP2 sends fields and values as one flat list.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "common/resp/reply_parser.h"

namespace ringhold::client {

// Converts flat lists of fields and values into maps. An object must see every command of its connection,
// because the replies of a transaction arrive with its EXEC.
class ReplyPairs {
 public:
  // Converts the flat lists of pairs in the reply to `args` into maps.
  void apply(std::span<const std::string> args, ReplyValue& reply);

 private:
  // Says where a command's reply has a flat list of pairs.
  enum class PairsLocation : std::uint8_t { kNowhere, kWholeReply, kAfterCursor };
  static PairsLocation pairs_location_of(std::span<const std::string> args);
  static void make_map(PairsLocation location, ReplyValue& reply);

  std::vector<PairsLocation> queued_locations_;  // One entry for each command since MULTI.
};

}  // namespace ringhold::client
