// The complete error replies for requests and replies that do not fit into --buffer-memory.
#pragma once

#include <string_view>

namespace ringhold {

inline constexpr std::string_view kNoBufferMemory =
    "-OOM not enough --buffer-memory for this command; it was not executed\r\n";
inline constexpr std::string_view kRequestBeyondBufferMemory =
    "-ERR a command to a shard is too large for its server's --buffer-memory; it was not executed\r\n";

// Returns the error that replaces a reply which does not fit.
constexpr std::string_view reply_too_large(bool has_changed_nothing) {
  return has_changed_nothing
             ? "-ERR the reply is too large; ask for less at a time\r\n"
             : "-ERR the command was executed, but its reply is too large; ask for less at a time\r\n";
}

// Strips the '-' and CRLF from an error reply, which gives the text that ReplyWriter::error() takes.
constexpr std::string_view text_of_error(std::string_view reply) {
  return reply.substr(1, reply.size() - 3);
}

}  // namespace ringhold
