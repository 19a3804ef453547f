#include "dataserver/commands/scan_replies.h"

#include <cctype>
#include <cerrno>
#include <cstdlib>
#include <string>

#include "dataserver/commands/arguments.h"

namespace ringhold {

// Redis parses cursors with strtoul, so a leading sign is allowed, and an empty string means 0.
std::optional<std::uint64_t> cursor_argument(CommandContext& context, std::string_view text) {
  const bool blank = !text.empty() && std::isspace(static_cast<unsigned char>(text.front())) != 0;
  const std::string terminated(text);
  char* end = nullptr;
  errno = 0;
  const auto cursor = std::strtoull(terminated.c_str(), &end, 10);
  if (!blank && *end == '\0' && errno != ERANGE) return cursor;
  return refuse(context, "ERR invalid cursor");
}

void reply_scan_head(CommandContext& context, std::uint64_t cursor, std::size_t count) {
  context.reply.array(2);
  context.reply.bulk(std::to_string(cursor));
  context.reply.array(count);
}

}  // namespace ringhold
