// Effects: what a command will do, as far as its row in the command table and its arguments tell. The code
// for access rules, upgrades, memory limits and blocked clients uses this description instead of parsing
// arguments itself.
//
// The effects follow from the row's flags, and the row may name a function that refines them
// (CommandRow::effects). If the arguments are invalid, the row's default effects apply. The tests in
// tests/unit/effects compare the effects with what each handler really does.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string_view>

#include "common/command/command_table.h"

namespace ringhold {

// The memory that a command may need. Unless `is_costly` is set, the amount is small and bounded:
// limits::kGrowthPerByte for each byte of the arguments, plus `extra_bytes`, plus the reply.
struct Growth {
  bool adds = false;  // True if the command may add data to the store.
  // True if the memory that the command needs, temporarily or permanently, depends on the values of its keys.
  // Examples are SORT and COPY.
  bool is_costly = false;
  // The memory that the command may add beyond what the size of its arguments implies.
  std::uint64_t extra_bytes = 0;

  bool is_none() const { return !adds && !is_costly; }
  void add(const Growth& other) {
    adds = adds || other.adds;
    is_costly = is_costly || other.is_costly;
    extra_bytes += other.extra_bytes;
  }
};

struct Effects {
  // The level of the first release that supports the command with these options.
  ReleaseLevel level = kFirstLevel;
  bool is_valid = true;  // False if the command will fail regardless of what its keys hold.
  bool only_reads = false;
  bool needs_room = false;            // True if the command is refused once --max-memory is reached.
  std::uint16_t first_key_flags = 0;  // The KeyFlag bits that say how the command uses its first key.
  // The KeyFlag bits that say how the command uses each of its other keys.
  std::uint16_t other_key_flags = 0;
  Growth growth;
  // The number of elements that the command may add to its first key, or 0 if the arguments do not give the
  // number.
  std::size_t pushed = 0;

  // Returns the KeyFlag bits of the key with this index among the command's keys.
  std::uint16_t flags_of_key(std::size_t number) const {
    return number == 0 ? first_key_flags : other_key_flags;
  }
};

// Returns the effects of a command. For an internal command that carries other commands (envelopes.h), it
// combines the effects of all commands inside. A script's calls are not included, because they are checked
// when the script makes them.
Effects effects_of(const CommandRow& row, std::span<const std::string_view> args);

// Returns true if the command is too new to be written to a log of the given level.
inline bool needs_level_above(ReleaseLevel level, const CommandRow& row,
                              std::span<const std::string_view> args) {
  return level < kOwnLevel && effects_of(row, args).level > level;
}

// Returns true for a command with an optional destination, such as SORT, that was given no destination.
inline bool stores_nothing(const CommandRow& row, std::span<const std::string_view> args) {
  return row.has(kMayStore) && effects_of(row, args).only_reads;
}

// Calls `visit` for each key to which the command may add elements that blocked clients wait for. `count` is
// the largest number of elements that the key can get, or SIZE_MAX if the arguments do not say.
void for_each_pushed_key(const CommandRow& row, std::span<const std::string_view> args,
                         const std::function<void(std::string_view key, std::size_t count)>& visit);

// These two functions refine the effects of commands that need no parser (see CommandRow::effects). The first
// is for commands like LPUSH and ZADD, and the second is for RENAME.
void effects_of_push(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);
void effects_of_rename(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);

}  // namespace ringhold
