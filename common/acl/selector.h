// Selector: a set of allowed commands, keys, channels and databases. A user may execute a command if a single
// one of the user's selectors allows all of it.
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

// A command to check. An abbreviated command has been expanded, and the number of arguments has been
// validated.
struct Request {
  const CommandRow& row;
  Words args;
  int database = 0;  // The selected database, as the client numbers it.
};

// The characters that separate rules. No rule or name may contain them.
inline constexpr std::string_view kBlanks{" \t\r\n\v\f\0", 7};

class Selector {
 public:
  // Applies one rule. Errors use the same wording as Redis.
  Result<void> apply(std::string_view rule);

  // Checks the request. `checked_as` is the command that the rules must allow, for example SET for REST PUT.
  Denial check(const Request& request, CommandId checked_as) const;
  // A fast path for the usual case: a command with one key that a rule such as ~shop:* allows. If it returns
  // true, check() allows the command too. If it returns false, the caller must use check().
  bool allows_by_fast_path(const Request& request) const {
    const KeySpec& keys = request.row.keys;
    const bool has_one_key =
        keys.first == 1 && keys.last == 1 && keys.numkeys_at == 0 && keys.store_flags == 0 && !keys.patterns;
    if (!has_one_key || request.row.routing != Routing::kKeys || !commands_.allows(request.row.id) ||
        !allowed_databases_[static_cast<std::size_t>(request.database)])
      return false;
    const std::string_view key = request.args[1];
    return has_all_keys_ ||
           std::any_of(key_prefixes_.begin(), key_prefixes_.end(), [key](const std::string& prefix) {
             return key.starts_with(prefix.front()) && key.starts_with(prefix);
           });
  }
  // If `is_pattern` is true, `name` must be exactly equal to one of the allowed patterns.
  bool allows_channel(std::string_view name, bool is_pattern) const;
  // `flags` holds the KeyFlag bits that say how the command uses the key.
  bool allows_key(std::string_view key, std::uint16_t flags) const;
  bool allows_database(std::int64_t number) const;
  bool allows_everything() const;
  // Returns true only if this selector allows everything that `other` allows. The test is conservative: it
  // may return false for unusual patterns.
  bool allows_all_of(const Selector& other) const;

  // These functions return the fields of ACL GETUSER. databases_text() is empty if all databases are allowed.
  std::string commands_text() const { return commands_.text(); }
  std::string keys_text() const;
  std::string channels_text() const;
  std::string databases_text() const;
  // Returns the rules that recreate this selector.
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
  std::vector<Pattern> key_patterns_;
  // The prefixes of the key patterns that have the form PREFIX* and allow both reading and writing.
  std::vector<std::string> key_prefixes_;
  std::vector<Pattern> channel_patterns_;
  std::bitset<kSelectableDatabases> allowed_databases_ = std::bitset<kSelectableDatabases>().set();
};

}  // namespace ringhold::acl
