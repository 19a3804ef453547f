// The arguments of the hash commands that have `FIELDS numfields ...`, with the errors of Redis 8. Each
// function returns nullopt after replying with an error.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "dataserver/commands/arguments.h"
#include "dataserver/commands/expire_rule.h"

namespace ringhold {

struct FieldArguments {
  std::span<const std::string_view> fields;  // of HSETEX: each with its value
  std::optional<UnixMs> deadline;            // kNoDeadline: PERSIST
  bool keeps_deadlines = false;              // KEEPTTL
  std::optional<bool> must_exist;            // FXX or FNX
  std::optional<bool> key_must_exist;        // XX or NX of HSETEX
  ExpireRule rule;
};

// key FIELDS numfields field ...
std::optional<std::span<const std::string_view>> plain_field_arguments(CommandContext& context);

// In the others, options may stand before or behind the fields.
std::optional<FieldArguments> hexpire_arguments(CommandContext& context, TimeUnit unit, TimeBase base);
enum class FieldAccess : std::uint8_t { kGet, kSet };  // HGETEX, HSETEX
std::optional<FieldArguments> field_access_arguments(CommandContext& context, FieldAccess access);

}  // namespace ringhold
