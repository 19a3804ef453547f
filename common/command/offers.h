// The commands by which a client waits for keys of several slots (cluster/upstream/spread_wait.h). Pure.
//
//   OFFER key mode shown command ...     asks the key's leader to say when it is this client's turn
//   TAKE_TURN key command ...            takes what there is, and does not wait
//
// `command` is a blocking command on that key alone; a BLMOVE keeps its destination. `shown` is the client's
// command for MONITOR, as by encode_arguments, or empty. With OfferMode::kShard, `command` is a BLPOP or
// BZPOPMIN on several keys, of which `key` is the first.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "common/command/envelopes.h"

namespace ringhold {

enum class OfferMode : char {
  kFirst = 'f',  // a key of another type is an error
  kAgain = 'a',  // after a take that found nothing, or before one of a later key
  kLook = 'l',   // for a command that does not block: the first answer is the last
  kShard = 's',  // for the first of several keys that has an element; from kLevelOfShardOffers on
};
inline constexpr std::size_t kOfferShownArgument = 3;

// The events of an OFFER. An XREAD takes nothing, so its entries are the OFFER's reply instead.
inline constexpr std::string_view kKeyIsEmpty = "empty";
inline constexpr std::string_view kKeyIsOffered = "offered";
// With OfferMode::kShard, the text of an event is an index among the command's keys. "Empty" is said of all
// keys before it; "offered" says the same, and ends the wait for all other keys. There are two more events.
//
// The key needs an OFFER of its own. Later events do not concern it.
inline constexpr std::string_view kKeyIsLeftOut = "left-out";
// Like kKeyIsOffered, and no transaction across shards has been at this shard during the wait.
inline constexpr std::string_view kKeyIsOfferedWithoutLocks = "offered-without-locks";

inline constexpr std::string_view kMalformedTurn = "ERR malformed turn of a waiting command";

// Such an OFFER is accepted whoever owns or has locked its slots, because it checks that for each key itself.
bool is_shard_offer(const CommandRow& row, std::span<const std::string_view> args);

struct WaitingCommand {
  const CommandRow* row = nullptr;
  std::span<const std::string_view> args;
  std::optional<OfferMode> offer;
  bool is_take = false;
};
// The command in an OFFER or a TAKE_TURN; any other as it is. The row is null if it is malformed.
WaitingCommand unwrap_waiting(const CommandRow& row, std::span<const std::string_view> args);

// Whether the command takes from, or reads, whichever of its keys has something.
inline bool chooses_among_keys(const CommandRow& row) {
  if ((row.flags & (kBlocking | kMovableKeys)) == 0) return false;
  return row.keys.streams_from > 0 || row.id == CommandId::kLmpop || row.id == CommandId::kZmpop ||
         (row.has(kBlocking) && (row.group == CommandGroup::kList || row.group == CommandGroup::kSortedSet));
}

// Such a command, key by key. It has views into its arguments.
class KeyByKey {
 public:
  // The error is the command's reply. The IDs of streams are not checked.
  static Result<KeyByKey> parse(const CommandRow& row, std::span<const std::string_view> args);

  std::size_t size() const { return keys_.size(); }
  std::string_view key(std::size_t index) const { return keys_[index]; }
  // Of all those commands together.
  std::size_t bytes() const;
  // Appends the blocking command for this key alone.
  void append_command(std::size_t index, std::vector<std::string_view>& to) const;

 private:
  const CommandRow* row_ = nullptr;
  std::span<const std::string_view> args_;
  std::span<const std::string_view> keys_;
};

}  // namespace ringhold
