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

// The reader that a text of rules is written for. Peers may run an older release: see README.md.
enum class Audience : std::uint8_t { kPeople, kPeers };

// The commands of each category, by its name without '@'.
const std::map<std::string, CommandSet, std::less<>>& categories();

class CommandRules {
 public:
  // Precondition: the rule begins with '+' or '-'. Errors have Redis's words.
  Result<void> apply(std::string_view given);

  bool allows(CommandId id) const { return allowed_[static_cast<std::size_t>(id)]; }
  // Whether a rule such as +select|1 allows it with this first argument.
  bool allows_with(CommandId id, std::string_view first) const;
  bool allows_all() const { return begins_with_all_ && rules_.empty(); }
  bool allows_all_of(const CommandRules& other) const;
  // Rules that give the same: "-@all +get".
  std::string text(Audience audience = Audience::kPeople) const;

 private:
  Result<void> allow_first_argument(const std::string& name);
  void set(const CommandSet& commands, bool is_allowed);

  CommandSet allowed_;
  std::set<std::pair<CommandId, std::string>> first_arguments_;
  bool begins_with_all_ = false;
  std::vector<std::string> rules_;  // since +@all or -@all, without those that later ones have replaced
};

}  // namespace ringhold::acl
