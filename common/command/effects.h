// Effects: what a command will do, as far as its row and its arguments tell. Access rules, upgrades, memory
// bounds and waiting clients all ask here, and read no arguments themselves.
//
// They follow from the row, unless it names a function (CommandRow::effects). Arguments that do not parse
// have the row's own effects. tests/unit/effects holds them against what each handler really does.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string_view>

#include "common/command/command_table.h"

namespace ringhold {

// The memory that a command takes. Unless it `is_costly`, that is known to be little: limits::kGrowthPerByte
// for each byte of its arguments, `extra_bytes`, and its reply.
struct Growth {
  bool adds = false;       // to the store
  bool is_costly = false;  // its keys decide how much it takes, for a moment or for good: SORT, COPY
  std::uint64_t extra_bytes = 0;

  bool is_none() const { return !adds && !is_costly; }
  void add(const Growth& other) {
    adds = adds || other.adds;
    is_costly = is_costly || other.is_costly;
    extra_bytes += other.extra_bytes;
  }
};

struct Effects {
  ReleaseLevel level = kFirstLevel;  // of the first release that supports it with these options
  bool is_valid = true;              // false: it will fail, whatever the keys hold
  bool only_reads = false;
  bool needs_room = false;            // it is refused at --max-memory
  std::uint16_t first_key_flags = 0;  // KeyFlag
  std::uint16_t other_key_flags = 0;
  Growth growth;
  std::size_t pushed = 0;  // the elements that it may add to its first key, if the arguments say that

  std::uint16_t flags_of_key(std::size_t number) const {
    return number == 0 ? first_key_flags : other_key_flags;
  }
};

// For an envelope (envelopes.h), those of all commands in it. A script's calls are checked as it makes them.
Effects effects_of(const CommandRow& row, std::span<const std::string_view> args);

// Whether a log of that level cannot take the command.
inline bool needs_level_above(ReleaseLevel level, const CommandRow& row,
                              std::span<const std::string_view> args) {
  return level < kOwnLevel && effects_of(row, args).level > level;
}

// Whether it is a SORT or the like that stores nothing.
inline bool stores_nothing(const CommandRow& row, std::span<const std::string_view> args) {
  return row.has(kMayStore) && effects_of(row, args).only_reads;
}

// Visits the keys that may get elements for which clients wait, with their number, or 1 if that is unknown.
void for_each_pushed_key(const CommandRow& row, std::span<const std::string_view> args,
                         const std::function<void(std::string_view key, std::size_t count)>& visit);

// For rows whose syntax needs no parser: LPUSH and ZADD; RENAME.
void push_effects(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);
void rename_effects(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);

}  // namespace ringhold
