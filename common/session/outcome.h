// What a reply says about its command. Replies are classified once, when they arrive, and failures become
// text only when they are written, so no other code has to search an error's text.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/resp/error_kinds.h"
#include "common/resp/reply_writer.h"

namespace ringhold {

// A command's own error counts as kNotExecuted, although a script may have written before it. Never retry it.
enum class CommandOutcome : std::uint8_t { kExecuted, kNotExecuted, kUnknown };

struct TypedReply {
  std::string_view bytes;  // one complete RESP reply
  CommandOutcome outcome = CommandOutcome::kExecuted;
  ErrorKind error = ErrorKind::kNone;

  bool is_error() const { return error != ErrorKind::kNone; }
};

// `command` is the name of the command that was sent. kUnknownCommand means that the server lacks this one.
TypedReply classify_error(std::string_view bytes, std::string_view command);
inline TypedReply classify_reply(std::string_view bytes, std::string_view command = {}) {
  return bytes.starts_with('-') ? classify_error(bytes, command) : TypedReply{bytes};
}

// Returns a complete reply, which is the same in RESP2 and RESP3.
std::string encode_error(std::string_view error);

inline std::string_view timeout_reply(RespVersion resp) {
  return resp == RespVersion::k3 ? "_\r\n" : "*-1\r\n";
}

// The end of a command that has no reply from its shard.
struct CommandFailure {
  CommandOutcome outcome;
  std::string reason;
  std::string_view advice = "; the command was not executed";  // left out if the outcome is unknown

  // CLUSTERDOWN, which client libraries retry, or UNCERTAIN, which they do not.
  std::string text() const;
};

}  // namespace ringhold
