// The internal commands with which a client blocks on keys in several slots (cluster/upstream/spread_wait.h).
//
//   OFFER key mode shown command ...     Asks the key's leader to report when it is this client's turn.
//   TAKE_TURN key command ...            Pops the available elements without blocking.
//
// `command` is a blocking command on that one key, although a BLMOVE keeps its destination. `shown` is the
// client's original command for MONITOR, encoded by encode_arguments(), or it is empty. With
// OfferMode::kShard, `command` is a BLPOP or BZPOPMIN on several keys, and `key` is the first of them.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "common/command/envelopes.h"

namespace ringhold {

// The `mode` argument of OFFER, the internal command that asks a leader to report when a key has an element.
enum class OfferMode : char {
  kFirst = 'f',  // The client's first OFFER for the key. A key of the wrong type is an error.
  // A repeated OFFER, because a pop found nothing, or because the proxy is about to pop from a later key.
  kAgain = 'a',
  kLook = 'l',  // An OFFER for a command that does not block. Its first answer is final.
  // One OFFER for several keys of a shard, which reports the first key that has an element.
  kShard = 's',
};
// The index of the argument `shown` in an OFFER.
inline constexpr std::size_t kOfferShownArgument = 3;

// The events with which a leader answers the internal command OFFER: the key has no element, or it has an
// element for this client. An XREAD removes nothing, so its entries are returned as the OFFER's reply
// instead.
inline constexpr std::string_view kKeyIsEmpty = "empty";
inline constexpr std::string_view kKeyIsOffered = "offered";
// With OfferMode::kShard, the text of an event is the index of one of the command's keys. kKeyIsEmpty means
// that all keys before that index are empty. kKeyIsOffered implies the same, and also ends the wait for all
// other keys. This mode has two more events, which follow.
//
// The key needs a separate OFFER. Later events do not apply to this key.
inline constexpr std::string_view kKeyIsLeftOut = "left-out";
// Like kKeyIsOffered, but also says that no cross-shard transaction involved this shard during the wait.
inline constexpr std::string_view kKeyIsOfferedWithoutLocks = "offered-without-locks";

// The error for a malformed OFFER or TAKE_TURN command.
inline constexpr std::string_view kMalformedTurn = "ERR malformed turn of a waiting command";

// Returns true for an internal OFFER command that waits on several keys of one shard (OfferMode::kShard). A
// leader accepts this command even if its slots are locked or owned elsewhere, because the command checks
// each key itself.
bool is_shard_offer(const CommandRow& row, std::span<const std::string_view> args);

// A client's blocking command, and how it was wrapped on its way to the shard.
struct WaitingCommand {
  const CommandRow* row = nullptr;
  std::span<const std::string_view> args;
  // Set if the command was wrapped in OFFER, which reports an element without popping it.
  std::optional<OfferMode> offer;
  // True if the command was wrapped in TAKE_TURN, which pops without blocking.
  bool is_take_turn = false;
};
// Returns the blocking command inside the internal command OFFER or TAKE_TURN, or any other command
// unchanged. The row is null if the command is malformed.
WaitingCommand unwrap_waiting(const CommandRow& row, std::span<const std::string_view> args);

// Returns true if the command pops from, or reads, whichever of its keys has data.
inline bool chooses_among_keys(const CommandRow& row) {
  if ((row.flags & (kBlocking | kMovableKeys)) == 0) return false;
  return row.keys.streams_from > 0 || row.id == CommandId::kLmpop || row.id == CommandId::kZmpop ||
         (row.has(kBlocking) && (row.group == CommandGroup::kList || row.group == CommandGroup::kSortedSet));
}

// Splits a command for which chooses_among_keys() is true into one command for each key. The object holds
// views into the command's arguments.
class PerKeyCommands {
 public:
  // Parses the command. An error's message is the reply for the client. Stream IDs are not validated.
  static Result<PerKeyCommands> parse(const CommandRow& row, std::span<const std::string_view> args);

  std::size_t size() const { return keys_.size(); }
  std::string_view key(std::size_t index) const { return keys_[index]; }
  // Returns the estimated total size of the commands for all keys.
  std::size_t bytes() const;
  // Appends the blocking command for this key alone.
  void append_command(std::size_t index, std::vector<std::string_view>& to) const;

 private:
  const CommandRow* row_ = nullptr;
  std::span<const std::string_view> args_;
  std::span<const std::string_view> keys_;
};

}  // namespace ringhold
