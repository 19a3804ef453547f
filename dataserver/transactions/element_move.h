// Pure helpers for LMOVE, SMOVE and similar commands between two slots. These commands need no copies. Reads
// that are sent with the LOCK, called probes, find the element. The shards then execute a pop and a push.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "dataserver/replica/transaction_part.h"

namespace ringhold {

// The maximum number of reads that one LMOVE or SMOVE sends with its LOCK requests.
inline constexpr std::size_t kProbesOfMoveMax = 3;

// An LMOVE, SMOVE or similar command that moves one element from one key to another.
struct ElementMove {
  // Where the element is taken from: an end of a list, or a set.
  enum class From : std::uint8_t { kFront, kBack, kSet };
  // A read command that a shard answers together with a LOCK request.
  struct Probe {
    std::string_view key;
    std::string encoded;  // The read command, encoded by encode_arguments().
  };

  From from = From::kFront;
  std::string_view source;
  std::string_view target;
  std::string_view element;  // The member to move. Used only for sets.

  // Returns the reads that determine the result of the move: one read of the source, one read of the target
  // and, for a set, a membership test of the element. Earlier transactions under the same lock may pop from
  // the same end of the list. `taken` is the number of elements that they pop.
  std::vector<Probe> probes(std::size_t taken) const;
};

// Returns nullopt if the command is not a move, or if its options are invalid.
std::optional<ElementMove> element_move_of(const CommandRow& row, CommandArguments args);

// Returns two single-key commands that together move `element` between two different keys, as the given
// command would. The command on the source comes first. Returns an empty vector if the command is not a move.
std::vector<std::vector<std::string_view>> split_move(const CommandRow& row, CommandArguments args,
                                                      std::string_view element);

}  // namespace ringhold
