// Decides whether a reply means that its command has failed, for --stop-at-error.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/text.h"
#include "common/resp/reply_parser.h"

namespace ringhold::client {

// Returns the reason why the command `name` failed, or nullopt if it succeeded. EXEC can fail without an
// error reply: a command within the transaction may fail, or WATCH may prevent the transaction from running.
inline std::optional<std::string> failure_of(std::string_view name, const ReplyValue& reply) {
  if (reply.is_error()) return reply.text;
  if (!equals_ignore_case(name, "exec")) return std::nullopt;
  if (reply.is_null()) return "the transaction was not executed, because a watched key has changed";
  const auto failed = std::ranges::find_if(reply.elements, &ReplyValue::is_error);
  if (failed == reply.elements.end()) return std::nullopt;
  return "the transaction was executed, but one of its commands has failed: " + failed->text;
}

}  // namespace ringhold::client
