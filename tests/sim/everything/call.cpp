#include "tests/sim/everything/call.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.h"
#include "dataserver/commands/handler.h"

namespace ringhold::sim {

std::vector<std::string_view> views_of(const Words& words) {
  return {words.begin(), words.end()};
}

bool Call::has_word(std::string_view word) const {
  return std::find(words.begin(), words.end(), word) != words.end();
}

Words Call::keys() const {
  std::vector<std::uint32_t> positions;
  Words names;
  if (!key_positions(*row, views_of(words), positions).ok()) return names;
  for (const std::uint32_t at : positions) names.push_back(words[at]);
  return names;
}

bool Call::writes() const {
  if (row->id == CommandId::kDiscard) return false;
  return row->is_write() || std::any_of(inner.begin(), inner.end(), [](const Call& c) { return c.writes(); });
}

std::string Call::text() const {
  constexpr std::size_t kWordsShown = 14;
  constexpr std::size_t kBytesShown = 24;
  std::string line = stamp.empty() ? "" : "(stamped) ";
  const std::size_t shown = inner.empty() ? std::min(words.size(), kWordsShown) : 1;
  for (std::size_t i = 0; i < shown; ++i) {
    line += (i == 0 ? "" : " ") + printable(words[i].substr(0, kBytesShown));
    if (words[i].size() > kBytesShown) line += fmt::format("...({})", words[i].size());
  }
  if (shown < words.size()) line += fmt::format(" ...({} words)", words.size());
  return inner.empty() ? line : fmt::format("{} of {} commands", line, inner.size());
}

bool shows_layout(const CommandRow& row) {
  return row.id == CommandId::kMemoryUsage || (row.has(kRandomOutput) && row.is_read_only());
}

Entrance entrance_of(const CommandRow& row) {
  if (row.has(kInternal) || (!subcommands_of(row).empty() && row.arity < -1)) return Entrance::kNone;
  switch (row.id) {
    case CommandId::kEvents:    // simulated processes keep none
    case CommandId::kLoadRead:  // needs an import: the scenario `cuts` has it
      return Entrance::kNone;
    case CommandId::kMulti:
    case CommandId::kExec:
    case CommandId::kDiscard:
    case CommandId::kWatch:
    case CommandId::kUnwatch:
    case CommandId::kSelect:
    case CommandId::kClientStamp:
      return Entrance::kFrame;
    case CommandId::kQuit:
    case CommandId::kReset:
    case CommandId::kHello:
    case CommandId::kClientReply:
    case CommandId::kReadonly:  // reads may be stale from here on
      return Entrance::kParting;
    default:
      break;
  }
  if (is_script(row)) return Entrance::kScript;
  if (row.group == CommandGroup::kScripting) return row.is_write() ? Entrance::kLibrary : Entrance::kChatter;
  if (row.group == CommandGroup::kPubsub)
    return row.has(kNoScript) ? Entrance::kSubscription : Entrance::kChatter;
  const bool has_handler = row.is_short_form() || store_handler(row.id) != nullptr;
  if (!has_handler || row.role != Role::kClient) return Entrance::kChatter;
  return row.routing == Routing::kScatter && row.is_write() ? Entrance::kFlush : Entrance::kOnKeys;
}

}  // namespace ringhold::sim
