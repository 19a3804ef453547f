#include "client/editor/key_completion.h"

#include <algorithm>
#include <vector>

#include "client/text/characters.h"
#include "client/text/format_redis_cli.h"
#include "client/text/typed_command.h"
#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/resp/split_arguments.h"

namespace ringhold::client {

namespace {

// The longest key prefix that is completed. Nobody types a longer prefix, and finding the start of a quoted
// word takes one pass over the line for each space in the word.
constexpr std::size_t kKeyPrefixBytesMax = limits::kKiB;
constexpr int kListedColumnsMax = 200;

// Returns `name` quoted as the prompt needs it. If `is_whole` is false, the quote is left open.
std::string word_for_key(std::string_view name, bool is_whole, bool unicode) {
  std::string word = quoted(name, unicode);
  if (!name.empty() && word.size() == name.size() + 2 && name.find_first_of(" '") == std::string_view::npos)
    return std::string(name);
  if (!is_whole) word.pop_back();
  return word;
}

// The last word starts after the last space that is not inside quotes.
std::size_t start_of_last_word(std::string_view line) {
  std::string storage;
  std::vector<std::string_view> words;
  std::size_t start = line.size();
  while (start > 0 && !((line[start - 1] == ' ' || line[start - 1] == '\t') &&
                        split_arguments(line.substr(0, start), storage, words)))
    --start;
  return start;
}

}  // namespace

std::optional<PartialKey> find_partial_key(std::string_view line) {
  std::string storage;
  std::vector<std::string_view> words;
  if (split_arguments(line, storage, words)) {
    if (words.empty() || line.ends_with(' ') || line.ends_with('\t')) words.emplace_back();
  } else if (!split_arguments(std::string(line) + '"', storage, words) &&
             !split_arguments(std::string(line) + '\'', storage, words)) {
    return std::nullopt;
  }
  // Skip a repeat count, as in "5 incr n".
  if (words.size() > 1 && parse_int64(words[0])) words.erase(words.begin());
  const std::size_t last = words.size() - 1;
  const auto is_key = [&words, last] {
    const std::vector<std::uint32_t> keys = key_positions_so_far(words);
    return std::count(keys.begin(), keys.end(), last) > 0;
  };
  if (words[last].size() > kKeyPrefixBytesMax) return std::nullopt;
  // In "blpop a b", b is a key if the timeout has not been typed yet.
  if (!is_key()) words.emplace_back("0");
  if (!is_key()) return std::nullopt;
  return PartialKey{std::string(words[last]), line.size() - start_of_last_word(line)};
}

std::string prefix_pattern(std::string_view prefix) {
  std::string pattern;
  for (const char byte : prefix) {
    if (std::string_view("*?[]\\").find(byte) != std::string_view::npos) pattern += '\\';
    pattern += byte;
  }
  return pattern + '*';
}

void KeyMatches::add(std::string name) {
  if (count_++ == 0) common_prefix_ = name;
  common_prefix_.erase(
      std::mismatch(common_prefix_.begin(), common_prefix_.end(), name.begin(), name.end()).first,
      common_prefix_.end());
  first_names_.insert(std::move(name));
  if (first_names_.size() > kListedMax + 1) first_names_.erase(std::prev(first_names_.end()));
}

EditedLine::Candidates KeyMatches::candidates(const PartialKey& begun, bool are_all, bool unicode) const {
  EditedLine::Candidates offered{.typed = begun.typed, .replacement = ""};
  for (const std::string& name : first_names_) {
    if (offered.words.size() == kListedMax) break;
    const std::string word = word_for_key(name, true, unicode);
    const std::string_view shown = cut_to_columns(word, kListedColumnsMax);
    offered.words.push_back(std::string(shown) + (shown.size() < word.size() ? "..." : ""));
  }
  if (first_names_.size() > kListedMax) {
    offered.note = "More keys begin like this; type more of the name.";
  } else if (!are_all) {
    offered.note = "Not all keys were searched yet; Tab goes on.";
  }
  if (!are_all || first_names_.empty()) return offered;
  // The common prefix may end inside a multi-byte character, so cut it at a character boundary.
  const std::string_view name = *first_names_.begin();
  std::size_t common = 0;
  while (common < common_prefix_.size() &&
         common + first_code_point(name.substr(common)).bytes <= common_prefix_.size())
    common += first_code_point(name.substr(common)).bytes;
  if (first_names_.size() == 1) {
    offered.replacement = word_for_key(name, true, unicode) + ' ';
  } else if (common > begun.prefix.size()) {
    offered.replacement = word_for_key(name.substr(0, common), false, unicode);
  }
  return offered;
}

}  // namespace ringhold::client
