// The options that later releases have added to older commands. level_of and the handlers both read them
// here.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "common/base/text.h"

namespace ringhold {

// How SET and DELEX compare a key's string with the word behind the option.
struct Comparison {
  bool wants_equal = true;
  bool by_digest = false;
  bool operator==(const Comparison&) const = default;
  // IFEQ is older than the others.
  bool is_ifeq() const { return wants_equal && !by_digest; }
};

inline std::optional<Comparison> comparison_named(std::string_view word) {
  if (equals_ignore_case(word, "ifeq")) return Comparison{};
  if (equals_ignore_case(word, "ifne")) return Comparison{.wants_equal = false};
  if (equals_ignore_case(word, "ifdeq")) return Comparison{.by_digest = true};
  if (equals_ignore_case(word, "ifdne")) return Comparison{.wants_equal = false, .by_digest = true};
  return std::nullopt;
}

// What the removal of a stream's entry does about the groups.
enum class GroupReferences : std::uint8_t {
  kKeep,     // KEEPREF: the entry goes, and stays pending
  kDelete,   // DELREF: the entry goes, and is pending in no group any more
  kRespect,  // ACKED: the entry goes only if every group has read and acknowledged it
};

inline std::optional<GroupReferences> group_references_named(std::string_view word) {
  if (equals_ignore_case(word, "keepref")) return GroupReferences::kKeep;
  if (equals_ignore_case(word, "delref")) return GroupReferences::kDelete;
  if (equals_ignore_case(word, "acked")) return GroupReferences::kRespect;
  return std::nullopt;
}

inline bool is_newer_bit_operation(std::string_view word) {
  return equals_ignore_case(word, "diff") || equals_ignore_case(word, "diff1") ||
         equals_ignore_case(word, "andor") || equals_ignore_case(word, "one");
}

// The ID with which XREAD asks for a stream's last entry.
inline constexpr std::string_view kLastEntryId = "+";

}  // namespace ringhold
