// The errors of a client for which --buffer-memory has no room, as complete replies.
#pragma once

#include <string_view>

namespace ringhold {

inline constexpr std::string_view kNoBufferMemory =
    "-OOM not enough --buffer-memory for this command; it was not executed\r\n";
inline constexpr std::string_view kRequestBeyondBufferMemory =
    "-ERR a command to a shard is too large for its server's --buffer-memory; it was not executed\r\n";

// Replaces a reply that has no room.
constexpr std::string_view reply_too_large(bool has_changed_nothing) {
  return has_changed_nothing
             ? "-ERR the reply is too large; ask for less at a time\r\n"
             : "-ERR the command was executed, but its reply is too large; ask for less at a time\r\n";
}

// The text of an error reply, as ReplyWriter::error takes it.
constexpr std::string_view text_of_error(std::string_view reply) {
  return reply.substr(1, reply.size() - 3);
}

}  // namespace ringhold
