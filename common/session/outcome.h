// Classifies what a reply says about its command. A reply is classified once, when it arrives, and a failure
// becomes text only when it is written. So no other code has to search the text of an error.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/resp/error_kinds.h"
#include "common/resp/reply_writer.h"

namespace ringhold {

// An error from the command itself counts as kNotExecuted, although a script may have written before it
// failed. Never retry such a command.
enum class CommandOutcome : std::uint8_t { kExecuted, kNotExecuted, kUnknown };

struct TypedReply {
  std::string_view bytes;  // One complete RESP reply.
  CommandOutcome outcome = CommandOutcome::kExecuted;
  ErrorKind error = ErrorKind::kNone;

  bool is_error() const { return error != ErrorKind::kNone; }
};

// `command` is the name of the command that was sent. The result is kUnknownCommand only if the server does
// not know that particular command.
TypedReply classify_error(std::string_view bytes, std::string_view command);
inline TypedReply classify_reply(std::string_view bytes, std::string_view command = {}) {
  return bytes.starts_with('-') ? classify_error(bytes, command) : TypedReply{bytes};
}

// Returns a complete reply, which is the same in RESP2 and RESP3.
std::string encode_error(std::string_view error);

inline std::string_view timeout_reply(RespVersion resp) {
  return resp == RespVersion::k3 ? "_\r\n" : "*-1\r\n";
}

// Describes a command that ended without a reply from its shard.
struct CommandFailure {
  CommandOutcome outcome;
  std::string reason;
  // Appended to the message, unless the outcome is unknown.
  std::string_view advice = "; the command was not executed";

  // Returns a CLUSTERDOWN error, which client libraries retry, or an UNCERTAIN error, which they do not
  // retry.
  std::string text() const;
};

}  // namespace ringhold
