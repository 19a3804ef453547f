#include "client/library/command_traits.h"

#include <string_view>
#include <vector>

#include "common/command/command_table.h"
#include "common/command/envelopes.h"

namespace ringhold::client {

CommandTraits traits_of(std::span<const std::string> args, bool compares_slots) {
  constexpr CommandTraits kUnknown{.repeatable = false, .leaves_state = true, .waits = false};
  if (args.empty()) return kUnknown;
  // A row depends on the number of arguments (TTL key, and the short form TTL key seconds), so all are given.
  const std::vector<std::string_view> views(args.begin(), args.end());
  const CommandLookup found = find_command(views);
  // The server refuses a wrong number of arguments.
  if (found.rejected != nullptr) return {};
  if (found.row == nullptr) return kUnknown;
  const CommandRow& row = *found.row;
  if (row.id == CommandId::kPing || row.id == CommandId::kEcho) return {.repeatable = true};
  // It is routed by its keys, but EXEC on another connection would not be guarded.
  if (row.id == CommandId::kWatch) return {.leaves_state = true};
  const bool may_span = compares_slots && !row.is_read_only() && row.routing != Routing::kSplit;
  return {
      .repeatable = row.is_read_only(),
      .leaves_state = row.routing == Routing::kConnection && !row.is_read_only(),
      .waits = row.has(kBlocking) || row.has(kMayBlock),
      .stampable = row.is_write() && !row.has(kBlocking) && !row.has(kMayBlock),
      .spans_shards = row.routing == Routing::kScatter || (may_span && named_slots(row, views).size() > 1)};
}

}  // namespace ringhold::client
