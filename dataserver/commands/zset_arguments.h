// Arguments and replies that several sorted set commands share.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "common/resp/double_text.h"
#include "dataserver/commands/command_room.h"
#include "dataserver/commands/handler.h"
#include "dataserver/store/types/zset/zset_view.h"
#include "dataserver/store/types/zset/zsets.h"

namespace ringhold {

// These functions return nullopt after replying with an error.
std::optional<double> score_argument(CommandContext& context, std::string_view text, std::string_view error);
std::optional<ScoreRange> score_range_argument(CommandContext& context, std::string_view min,
                                               std::string_view max);
std::optional<NameRange> name_range_argument(CommandContext& context, std::string_view min,
                                             std::string_view max);

// The sorted set at a key, for reading. If the key does not exist, `missing()` writes the reply.
template <typename Missing>
std::optional<ZsetView> zset_to_read(CommandContext& context, std::string_view key, Missing&& missing);

// Puts a sorted set of these members in the place of whatever the key holds, and replies with their number;
// or replies that there is no room. Returns whether the key holds them now.
bool store_members(CommandContext& context, CommandRoom& room, std::string_view key,
                   std::vector<zsets::Member>& members);

// The form depends on the log's level, because the size of a reply decides whether a pop or a transaction takes effect.
DoubleText score_text(const CommandContext& context, double score);
inline void reply_score(CommandContext& context, double score) {
  context.reply.number(score_text(context, score).view());
}

// Writes members with or without scores: pairs in RESP3, a flat array in RESP2.
class ScoredMembersReply {
 public:
  ScoredMembersReply(CommandContext& context, std::size_t members, bool with_scores);
  void operator()(std::string_view member, double score);

 private:
  CommandContext& context_;
  bool with_scores_;
};

// --- inline ---

// The entry of a sorted set; null after writing a reply.
const Entry* zset_entry_or_reply(CommandContext& context, std::string_view key, bool& missing);

template <typename Missing>
std::optional<ZsetView> zset_to_read(CommandContext& context, std::string_view key, Missing&& missing) {
  bool is_missing = false;
  const Entry* entry = zset_entry_or_reply(context, key, is_missing);
  if (is_missing) missing();
  return entry == nullptr ? std::nullopt : std::optional<ZsetView>(*entry);
}

}  // namespace ringhold
