#include "transfer/files/aof_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "common/base/text.h"
#include "transfer/files/json_writes.h"

namespace ringhold::transfer {

std::optional<SourceDatabase> parse_source_database(std::string_view text) {
  const auto number = parse_uint64(text);
  if (!number || *number > std::numeric_limits<std::int32_t>::max()) return std::nullopt;
  return static_cast<SourceDatabase>(*number);
}

Result<void> AofCommands::take(CommandWords words, std::uint64_t offset) {
  if (equals_ignore_case(words[0], "select")) {
    const auto database = words.size() == 2 ? parse_source_database(words[1]) : std::nullopt;
    if (!database) return Error{"SELECT names no database"};
    database_ = *database;
  } else if (equals_ignore_case(words[0], "multi")) {
    open_transaction_ = open_transaction_.value_or(offset);
  } else if (equals_ignore_case(words[0], "exec")) {
    open_transaction_.reset();
  } else {
    return translate(words);
  }
  return {};
}

Result<void> AofCommands::translate(CommandWords words) {
  switch (rewrite_redis_write(words, now_, rewritten_command_)) {
    case WriteKind::kWrite:
      break;
    case WriteKind::kIgnored:
      // Keep SCRIPT LOAD, because a later EVALSHA needs the script.
      if (words.size() == 3 && equals_ignore_case(words[0], "script") && equals_ignore_case(words[1], "load"))
        break;
      return {};
    case WriteKind::kJson:
      for (const std::vector<std::string_view>& write : split_json_write(words)) {
        if (Result<void> taken = sink_.take_command(database_, write); !taken) return taken;
      }
      return {};
    case WriteKind::kUnknown:
      return handle_unknown_command(words);
  }
  const std::vector<std::vector<std::string>> further = further_writes(words);
  // MSETNX is not rewritten to MSET here, because a file from another program may contain an MSETNX that
  // fails.
  if (!rewritten_command_.empty() && !equals_ignore_case(words[0], "msetnx")) {
    views_.assign(rewritten_command_.begin(), rewritten_command_.end());
    words = views_;
  }
  Result<void> taken =
      equals_ignore_case(words[0], "msetex") ? split_msetex(words) : sink_.take_command(database_, words);
  for (std::size_t i = 0; i < further.size() && taken; ++i) {
    views_.assign(further[i].begin(), further[i].end());
    taken = sink_.take_command(database_, views_);
  }
  return taken;
}

// Splits MSETEX into one SET for each key, so that its keys can be replayed separately when a large file is
// split (aof_split.h).
Result<void> AofCommands::split_msetex(CommandWords words) {
  const std::size_t end = 2 + 2 * parse_uint64(words[1]).value_or(0);
  std::vector<std::string_view> set = {"SET", {}, {}};
  for (const std::string_view option : words.subspan(end)) set.push_back(option);
  for (std::size_t i = 2; i < end; i += 2) {
    set[1] = words[i];
    set[2] = words[i + 1];
    if (Result<void> taken = sink_.take_command(database_, set); !taken) return taken;
  }
  return {};
}

Result<void> AofCommands::handle_unknown_command(CommandWords words) {
  if (const auto write = find_module_write(words)) return handle_module_write(*write);
  std::string shown = to_upper(printable(words[0]));
  for (const std::string_view word : words.subspan(1, std::min<std::size_t>(words.size() - 1, 4)))
    shown.append(" ").append(printable(word, 32));
  return Error{
      fmt::format("Ringhold does not know the command `{}`, or not in this form; let Redis load the file and "
                  "SAVE, and import that RDB",
                  shown)};
}

Result<void> AofCommands::handle_module_write(const ModuleWrite& write) {
  if (write.keys.empty()) warnings_.emplace(kSearchIndexesLeftOut);
  for (const std::string_view key : write.keys) {
    if (Result<void> taken = sink_.take_incompatible(database_, key, write.incompatibility); !taken)
      return taken;
  }
  return {};
}

}  // namespace ringhold::transfer
