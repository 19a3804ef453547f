#include "dataserver/commands/scan_replies.h"

#include <cerrno>
#include <cstdlib>
#include <string>
#include <vector>

#include "common/base/text.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/store/types/member_scan.h"

namespace ringhold {

// Redis refuses a plain negative number, and leaves other texts to strtoull, which allows leading blanks and a sign.
std::optional<std::uint64_t> cursor_argument(CommandContext& context, std::string_view text) {
  const std::string terminated(text);
  char* end = nullptr;
  errno = 0;
  const auto cursor = std::strtoull(terminated.c_str(), &end, 10);
  const bool is_negative = parse_int64(terminated.c_str()).value_or(0) < 0;
  if (!is_negative && end != terminated.c_str() && *end == '\0' && errno != ERANGE) return cursor;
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
