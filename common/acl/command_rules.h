// CommandRules: the commands that a selector allows, from rules such as +get, -@dangerous and +config|get.
#pragma once

#include <bitset>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/command/command_table.h"

namespace ringhold::acl {

using Words = std::span<const std::string_view>;
using CommandSet = std::bitset<kCommandCount>;

inline constexpr const char* kRuleSyntaxError = "Syntax error";

// Says who will read the rules that are written as text. Other servers (kPeers) may run an older release, so
// they get a form that every release accepts (see README.md).
enum class Audience : std::uint8_t { kPeople, kPeers };

// Returns the commands of each ACL category. The map's keys are the category names without '@'.
const std::map<std::string, CommandSet, std::less<>>& categories();

class CommandRules {
 public:
  // Applies one rule. Errors use the same wording as Redis.
  // Precondition: the rule begins with '+' or '-'.
  Result<void> apply(std::string_view given);

  bool allows(CommandId id) const { return allowed_[static_cast<std::size_t>(id)]; }
  // Returns true if a rule such as +select|1 allows the command with this first argument.
  bool allows_with(CommandId id, std::string_view first) const;
  bool allows_all() const { return starts_from_all_commands_ && rules_.empty(); }
  bool allows_all_of(const CommandRules& other) const;
  // Returns a list of rules that allows the same commands, for example "-@all +get".
  std::string text(Audience audience = Audience::kPeople) const;

 private:
  Result<void> allow_first_argument(const std::string& name);
  void set(const CommandSet& commands, bool is_allowed);

  CommandSet allowed_;
  std::set<std::pair<CommandId, std::string>> allowed_first_arguments_;
  bool starts_from_all_commands_ = false;
  // The rules since the last +@all or -@all. A rule is dropped when a later rule replaces it.
  std::vector<std::string> rules_;
};

}  // namespace ringhold::acl
