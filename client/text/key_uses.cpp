#include "client/text/key_uses.h"

#include <algorithm>

#include "client/text/typed_command.h"
#include "common/base/text.h"
#include "common/command/command_table.h"
#include "common/resp/split_arguments.h"
#include "common/tracking/limits.h"

namespace ringhold::client {

namespace {

std::size_t counted_bytes(std::string_view key) {
  constexpr std::size_t kEntryBytes = 64;
  return key.size() + kEntryBytes;
}

}  // namespace

void KeyUses::add_line(std::string_view line) {
  const std::size_t open = line.find('[');
  const std::size_t close = line.find("] \"");
  std::string storage;
  std::vector<std::string_view> args;
  if (close == std::string_view::npos || open > close ||
      !split_arguments(line.substr(close + 1), storage, args))
    return;
  if (args[0] == "(lines dropped)") {
    is_exact_ = false;
    return;
  }
  if (parse_uint64(line.substr(open + 1, line.find(' ', open) - open - 1)) != database_) {
    ++commands_in_other_databases_;
    return;
  }
  // Skip scripts, because MONITOR shows each command that a script calls on a line of its own.
  if (const CommandRow* row = find_row(args[0]); row != nullptr && is_script(*row)) return;
  const bool is_cut = line.size() + 1 >= limits::kMonitorLineBytesMax && line.ends_with("...\"");
  if (is_cut) args.pop_back();
  for (const std::uint32_t at : key_positions_so_far(args)) count(args[at]);
}

void KeyUses::count(std::string_view key) {
  if (!pattern_.matches(key)) return;
  ++uses_;
  if (++counts_[std::string(key)] == 1) counted_bytes_ += counted_bytes(key);
  while (counted_bytes_ > kCountedBytesMax) forget_less_used_half();
}

void KeyUses::forget_less_used_half() {
  std::vector<std::int64_t> counts;
  counts.reserve(counts_.size());
  for (const auto& [key, count] : counts_) counts.push_back(count);
  const auto median = counts.begin() + static_cast<std::ptrdiff_t>(counts.size() / 2);
  std::nth_element(counts.begin(), median, counts.end());
  std::erase_if(counts_, [&](const auto& entry) { return entry.second <= *median; });
  counted_bytes_ = 0;
  for (const auto& [key, count] : counts_) counted_bytes_ += counted_bytes(key);
  is_exact_ = false;
}

std::vector<ScoredKey> KeyUses::top(std::size_t size) const {
  TopKeys most(size);
  for (const auto& [key, count] : counts_) most.add({key, count});
  return most.keys();
}

}  // namespace ringhold::client
