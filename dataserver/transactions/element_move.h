// LMOVE, SMOVE and similar commands between two slots. They need no copies: reads at the LOCK, called probes,
// find the element, and the shards get a pop and a push. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "dataserver/replica/transaction_part.h"

namespace ringhold {

inline constexpr std::size_t kProbesOfMoveMax = 3;

struct ElementMove {
  enum class From : std::uint8_t { kFront, kBack, kSet };
  struct Probe {
    std::string_view key;
    std::string encoded;  // by encode_arguments
  };

  From from = From::kFront;
  std::string_view source;
  std::string_view target;
  std::string_view element;  // of a set

  // A read of the source, one of the target, and for a set one of the element. `taken`: the elements that
  // earlier moves take from the same end of the list.
  std::vector<Probe> probes(std::size_t taken) const;
};

// Nullopt for other commands, and for invalid options.
std::optional<ElementMove> element_move_of(const CommandRow& row, CommandArguments args);

// The two commands, on one key each, that do what such a command has done to two different keys, when it has
// moved `element`: first that on the source. Empty for other commands.
std::vector<std::vector<std::string_view>> halves_of_move(const CommandRow& row, CommandArguments args,
                                                          std::string_view element);

}  // namespace ringhold
