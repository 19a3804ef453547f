// Completion of key names: finds the key that is being typed, and builds the completion from the matching
// names. This code does no I/O; modes/key_completer.h queries the server.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "client/editor/edited_line.h"

namespace ringhold::client {

struct PartialKey {
  std::string prefix;     // The part of the key's name that has been typed.
  std::size_t typed = 0;  // The length of that part in the line, including quotes and escapes.
};
// Returns a value if the last word of `line` is in a key position of its command. The word may have an
// unclosed quote.
std::optional<PartialKey> find_partial_key(std::string_view line);

// Returns the glob pattern for all names with this prefix.
std::string prefix_pattern(std::string_view prefix);

// Collects the matching names, in bounded memory.
class KeyMatches {
 public:
  // The maximum number of names that are listed. This many names fit on a screen in columns.
  static constexpr std::size_t kListedMax = 48;

  void add(std::string name);
  std::uint64_t count() const { return count_; }
  // Returns the completions for the partly typed key `begun`. The word is extended only if `are_all` says
  // that the search was complete, because an unseen key might continue differently. `unicode` is passed to
  // quoted().
  EditedLine::Candidates candidates(const PartialKey& begun, bool are_all, bool unicode) const;

 private:
  std::set<std::string> first_names_;  // The alphabetically first names, up to one more than kListedMax.
  std::string common_prefix_;          // The common prefix of all names.
  std::uint64_t count_ = 0;
};

}  // namespace ringhold::client
