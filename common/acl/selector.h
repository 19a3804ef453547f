// Selector: one set of commands, keys, channels and databases. A user may do what one of its selectors allows
// as a whole.
#pragma once

#include <algorithm>
#include <bitset>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/acl/command_rules.h"
#include "common/acl/denial.h"
#include "common/base/database.h"
#include "common/base/glob.h"

namespace ringhold::acl {

// A command in its full form, whose number of arguments has been checked.
struct Request {
  const CommandRow& row;
  Words args;
  int database = 0;  // the selected one, by the number that the client knows
};

// The characters that separate rules, and that no rule or name may have.
inline constexpr std::string_view kBlanks{" \t\r\n\v\f\0", 7};

class Selector {
 public:
  // Errors have Redis's words.
  Result<void> apply(std::string_view rule);

  // `checked_as`: the command that the selector must allow.
  Denial check(const Request& request, CommandId checked_as) const;
  // True only if check() allows the command. It knows just the usual case: one key, which a rule such as
  // ~shop:* allows.
  bool plainly_allows(const Request& request) const {
    const KeySpec& keys = request.row.keys;
    const bool has_one_key =
        keys.first == 1 && keys.last == 1 && keys.numkeys_at == 0 && keys.store_flags == 0 && !keys.patterns;
    if (!has_one_key || request.row.routing != Routing::kKeys || !commands_.allows(request.row.id) ||
        !databases_[static_cast<std::size_t>(request.database)])
      return false;
    const std::string_view key = request.args[1];
    return has_all_keys_ || std::any_of(prefixes_.begin(), prefixes_.end(), [key](const std::string& prefix) {
             return key.starts_with(prefix.front()) && key.starts_with(prefix);
           });
  }
  // A client's pattern must be one of the rules, letter by letter.
  bool allows_channel(std::string_view name, bool is_pattern) const;
  // `flags`: KeyFlag.
  bool allows_key(std::string_view key, std::uint16_t flags) const;
  bool allows_database(std::int64_t number) const;
  bool allows_everything() const;
  // True only if it allows whatever `other` allows. It compares patterns in the usual cases only.
  bool allows_all_of(const Selector& other) const;

  // The parts as ACL GETUSER shows them. That of databases is empty if all are allowed.
  std::string commands_text() const { return commands_.text(); }
  std::string keys_text() const;
  std::string channels_text() const;
  std::string databases_text() const;
  // Rules that make a new selector equal to this one.
  std::string text(Audience audience) const;

 private:
  enum Right : std::uint8_t { kReadRight = 1, kWriteRight = 2, kBothRights = 3 };
  struct Pattern {
    std::string text;
    Glob glob;
    unsigned rights = kBothRights;
  };

  static Result<void> add_pattern(std::vector<Pattern>& patterns, std::string_view text, unsigned rights);
  static bool covers(const std::vector<Pattern>& wide, const std::vector<Pattern>& narrow);
  Result<void> add_keys(std::string_view rule);
  Result<void> set_databases(std::string_view list);
  bool allows_databases_of(const Request& request) const;
  Denial check_keys(const Request& request) const;
  Denial check_sort(Words args) const;
  Denial check_channels(const Request& request) const;

  CommandRules commands_;
  bool has_all_keys_ = false;
  bool has_all_channels_ = false;
  std::vector<Pattern> keys_;
  std::vector<std::string> prefixes_;  // of those that give both rights, and are plain up to a last star
  std::vector<Pattern> channels_;
  std::bitset<kSelectableDatabases> databases_ = std::bitset<kSelectableDatabases>().set();
};

}  // namespace ringhold::acl
