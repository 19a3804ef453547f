// The options of SET and GETEX, and deadlines.
#pragma once

#include <optional>
#include <string_view>

#include "common/command/newer_options.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/handler.h"
#include "dataserver/store/strings.h"

namespace ringhold {

// A time argument: its text, and how to interpret it.
struct ExpireArgument {
  std::string_view text;
  TimeUnit unit = TimeUnit::kSeconds;
  TimeBase base = TimeBase::kNow;
};

struct StringOptions {
  strings::Condition condition = strings::Condition::kAlways;
  std::optional<Comparison> comparison;
  std::string_view compared;
  bool get = false;
  bool keep_deadline = false;
  bool persist = false;
  std::optional<ExpireArgument> expire;
};

// SET: NX XX IFEQ IFNE IFDEQ IFDNE GET KEEPTTL EX PX EXAT PXAT from args[3] on. GETEX: PERSIST EX PX EXAT
// PXAT from args[2] on. Nullopt if two contradict each other or one is unknown: a syntax error.
std::optional<StringOptions> parse_set_options(const CommandContext& context, std::size_t first = 3);
std::optional<StringOptions> parse_getex_options(const CommandContext& context);

// Converts the argument to a deadline. Nullopt after replying that it is not a positive number or too large;
// `command` is the name for that reply.
std::optional<UnixMs> expire_deadline(CommandContext& context, const ExpireArgument& argument,
                                      std::string_view command);

}  // namespace ringhold
