#include "dataserver/commands/scan_replies.h"

#include <cctype>
#include <cerrno>
#include <cstdlib>
#include <string>
#include <vector>

#include "dataserver/commands/arguments.h"
#include "dataserver/store/types/member_scan.h"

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

void reply_table_scan(CommandContext& context, const MemberTable& table, std::uint64_t cursor,
                      const ScanOptions& options, void (*reply_value)(ReplyWriter&, const Element&)) {
  std::vector<const Element*> found;
  const std::uint64_t next = scan_members(table, cursor, options.count, [&](const Element& element) {
    if (options.matches(element.name())) found.push_back(&element);
  });
  const bool has_values = reply_value != nullptr && options.has_values;
  reply_scan_head(context, next, found.size() * (has_values ? 2 : 1));
  for (const Element* element : found) {
    context.reply.bulk(element->name());
    if (has_values) reply_value(context.reply, *element);
  }
}

}  // namespace ringhold
