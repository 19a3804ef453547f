// Parsers for the hash commands that take `FIELDS numfields ...`. The error messages match Redis 8.
#pragma once

#include <optional>

#include "common/base/ids.h"
#include "common/command/option_reader.h"
#include "common/command/string_options.h"

namespace ringhold {

// The conditions under which a key or a field gets a new expiry.
struct ExpireRule {
  bool nx = false;
  bool xx = false;
  bool gt = false;
  bool lt = false;

  // Returns the flag that `word` names, or null if the word is not NX, XX, GT or LT.
  bool* flag_of(std::string_view word) {
    return equals_ignore_case(word, "nx")   ? &nx
           : equals_ignore_case(word, "xx") ? &xx
           : equals_ignore_case(word, "gt") ? &gt
           : equals_ignore_case(word, "lt") ? &lt
                                            : nullptr;
  }
  bool any() const { return nx || xx || gt || lt; }
};

struct FieldOptions : ParsedOptions {
  std::span<const std::string_view> fields;  // In HSETEX, each field is followed by its value.
  std::optional<UnixMs> deadline;
  bool persists = false;         // True if PERSIST was given.
  bool keeps_deadlines = false;  // True if KEEPTTL was given.
  // True after FXX, which requires all fields to exist, and false after FNX, which requires that none exists.
  std::optional<bool> must_exist;
  std::optional<bool> key_must_exist;  // True after XX and false after NX in HSETEX.
  ExpireRule rule;
};

// Parses `key FIELDS numfields field ...`, and returns the fields.
Result<std::span<const std::string_view>> parse_plain_fields(std::span<const std::string_view> args);

// Parses the arguments of HEXPIRE and its variants, which take options before or after the fields. Relative
// times count from `now`.
FieldOptions parse_hexpire(std::span<const std::string_view> args, TimeUnit unit, TimeBase base, UnixMs now,
                           ReleaseLevel level);
// The command that parse_field_access() parses: HGETEX, HSETEX, or an HSETEX that is replicated from another
// server. In a replicated HSETEX, an expiry beyond Ringhold's limit is capped, because Valkey allows later
// times.
enum class FieldAccess : std::uint8_t { kGet, kSet, kReplicatedSet };
FieldOptions parse_field_access(std::span<const std::string_view> args, FieldAccess access, UnixMs now,
                                ReleaseLevel level);

// Refines the default effects of HSETEX from its options. See CommandRow::effects.
void effects_of_hsetex(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);

}  // namespace ringhold
