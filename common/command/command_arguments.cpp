// What the table knows about a request's arguments: where its keys are, and what a short form stands for.
#include <algorithm>
#include <iterator>
#include <string>

#include "common/base/check.h"
#include "common/base/text.h"
#include "common/command/command_table.h"
#include "common/command/stream_options.h"

namespace ringhold {
namespace {

void add_range(const KeySpec& keys, std::size_t args, std::vector<std::uint32_t>& positions) {
  const auto count = static_cast<std::int64_t>(args);
  const std::int64_t last = keys.last >= 0 ? keys.last : count + keys.last;
  for (std::int64_t at = keys.first; at <= last && at < count; at += keys.step) {
    positions.push_back(static_cast<std::uint32_t>(at));
  }
}

// What is wrong with a number of keys, in Redis's words, which differ by command.
enum class BadCount : std::uint8_t { kNotANumber, kNotPositive, kTooMany };

// Scripts may have none.
Error script_count_error(const CommandRow& row, BadCount bad) {
  const bool is_function = row.id == CommandId::kFcall || row.id == CommandId::kFcallRo;
  if (bad == BadCount::kNotANumber && is_function) return Error{"ERR Bad number of keys provided"};
  if (bad == BadCount::kNotANumber) return Error{"ERR value is not an integer or out of range"};
  if (bad == BadCount::kTooMany) return Error{"ERR Number of keys can't be greater than number of args"};
  return Error{"ERR Number of keys can't be negative"};
}

Error count_error(const CommandRow& row, BadCount bad) {
  if (row.group == CommandGroup::kScripting) return script_count_error(row, bad);
  const bool combines_zsets =
      row.group == CommandGroup::kSortedSet && row.name != "zmpop" && row.name != "bzmpop";
  if (bad == BadCount::kTooMany) {
    if (row.name == "sintercard") return Error{"ERR Number of keys can't be greater than number of args"};
    return Error{"ERR syntax error"};
  }
  if (!combines_zsets) return Error{"ERR numkeys should be greater than 0"};
  if (bad == BadCount::kNotANumber) return Error{"ERR value is not an integer or out of range"};
  return Error{"ERR at least 1 input key is needed for '" + std::string(row.name) + "' command"};
}

Result<void> add_counted(const CommandRow& row, std::span<const std::string_view> args,
                         std::vector<std::uint32_t>& positions) {
  const auto counter = static_cast<std::size_t>(row.keys.numkeys_at);
  if (counter >= args.size()) return Error{"ERR syntax error"};
  const std::optional<std::int64_t> count = parse_int64(args[counter]);
  if (!count) return count_error(row, BadCount::kNotANumber);
  if (*count < (row.has(kNoMandatoryKeys) ? 0 : 1)) return count_error(row, BadCount::kNotPositive);
  const auto step = static_cast<std::size_t>(row.keys.numkeys_step);
  if (static_cast<std::uint64_t>(*count) > (args.size() - counter - 1) / step) {
    return count_error(row, BadCount::kTooMany);
  }
  for (std::size_t i = 0; i < static_cast<std::size_t>(*count); ++i) {
    positions.push_back(static_cast<std::uint32_t>(counter + 1 + i * step));
  }
  return {};
}

// The key behind STORE, among options of which some have values. The last one counts, as in Redis.
// Unlike the handlers it passes over mistakes, as COMMAND GETKEYS and the replicas' digests expect.
void add_store(const CommandRow& row, std::span<const std::string_view> args,
               std::vector<std::uint32_t>& positions) {
  struct Option {
    std::string_view word;
    std::size_t values;
  };
  constexpr Option kOfSort[] = {{"limit", 2}, {"get", 1}, {"by", 1}, {"store", 1}};
  constexpr Option kOfGeo[] = {{"store", 1}, {"storedist", 1}};
  const std::span<const Option> options =
      row.group == CommandGroup::kGeo ? std::span<const Option>(kOfGeo) : kOfSort;
  std::size_t store = 0;
  for (auto i = static_cast<std::size_t>(row.keys.store_from); i < args.size(); ++i) {
    const auto option = std::find_if(options.begin(), options.end(), [&](const Option& known) {
      return equals_ignore_case(args[i], known.word);
    });
    if (option == options.end()) continue;
    if (option->word.starts_with("store") && i + 1 < args.size()) store = i + 1;
    i += option->values;
  }
  if (store > 0) positions.push_back(static_cast<std::uint32_t>(store));
}

Result<void> add_streams(std::span<const std::string_view> args, std::vector<std::uint32_t>& positions) {
  const Result<StreamRead> read = parse_stream_read(args, ReadingAs::kAny);
  if (!read) return read.error();
  const auto first = static_cast<std::uint32_t>(read->keys.data() - args.data());
  for (std::uint32_t i = 0; i < read->keys.size(); ++i) positions.push_back(first + i);
  return {};
}

}  // namespace

Result<void> key_positions(const CommandRow& row, std::span<const std::string_view> args,
                           std::vector<std::uint32_t>& positions) {
  positions.clear();
  if (row.keys.first > 0) add_range(row.keys, args.size(), positions);
  if (row.keys.numkeys_at > 0) return add_counted(row, args, positions);
  if (row.keys.streams_from > 0) return add_streams(args, positions);
  if (row.keys.store_flags != 0) add_store(row, args, positions);
  return {};
}

std::vector<std::vector<std::string_view>> split_by_key(const CommandRow& row,
                                                        std::span<const std::string_view> args) {
  const auto rest = words_behind_keys(row, args);
  const auto stride = static_cast<std::size_t>(row.keys.step);
  std::vector<std::vector<std::string_view>> commands;
  for (std::size_t at = 1; at + rest.size() < args.size(); at += stride) {
    std::vector<std::string_view>& one = commands.emplace_back(1, args.front());
    std::ranges::copy(args.subspan(at, stride), std::back_inserter(one));
    std::ranges::copy(rest, std::back_inserter(one));
  }
  return commands;
}

CommandLookup find_full_command(std::span<const std::string_view>& args,
                                std::vector<std::string_view>& rewritten) {
  CommandLookup found = find_command(args);
  if (found.row == nullptr || !found.row->is_short_form()) return found;
  rewrite_short_form(*found.row, args, rewritten);
  args = rewritten;
  return find_command(args);
}

void rewrite_short_form(const CommandRow& row, std::span<const std::string_view> args,
                        std::vector<std::string_view>& rewritten) {
  rewritten.clear();
  std::string_view rest = row.rewrite;
  while (!rest.empty()) {
    const std::string_view word = rest.substr(0, rest.find(' '));
    rest.remove_prefix(std::min(rest.size(), word.size() + 1));
    if (word[0] != '$') {
      rewritten.push_back(word);
      continue;
    }
    if (word == "$*") {
      rewritten.insert(rewritten.end(), args.begin() + 1, args.end());
      continue;
    }
    const std::optional<std::uint64_t> at = parse_uint64(word.substr(1));
    INVARIANT(at && *at < args.size());
    rewritten.push_back(args[*at]);
  }
}

}  // namespace ringhold
