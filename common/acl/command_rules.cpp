#include "common/acl/command_rules.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/acl/foreign_names.h"
#include "common/acl/limits.h"
#include "common/base/text.h"
#include "common/command/absent_commands.h"
#include "common/command/command_traits.h"

namespace ringhold::acl {

namespace {

constexpr const char* kUnknownName = "Unknown command or category name in ACL";

bool is_rest(std::string_view name) {
  return name.substr(0, name.find('|')) == "rest";
}

// Returns the command table's row for the command that a rule names, or null. For an abbreviated command, it
// returns the row of the full command.
const CommandRow* row_of_rule(std::string_view name) {
  const CommandRow* row = find_row(name);
  if (row == nullptr || row->has(kInternal)) return nullptr;
  return row->is_short_form() ? find_row(row->rewrite.substr(0, row->rewrite.find(' '))) : row;
}

// A prefix that disguises a rule for a new command, so that older releases keep the rule. Older releases
// refuse rules for commands that they do not know. But every release keeps a rule that allows a command with
// a specific first argument, and METRICS takes no argument. So the harmless rule "+metrics|-hotkeys/get" can
// carry the rule "-hotkeys|get" through an older release.
constexpr std::string_view kDisguisePrefix = "+metrics|";

std::string carrier_of(std::string rule) {
  std::replace(rule.begin(), rule.end(), '|', '/');
  return std::string(kDisguisePrefix) + rule;
}

// If `rule` is a rule that was disguised with kDisguisePrefix, and this release knows its command, returns
// the original rule. Otherwise returns `rule`.
std::string without_disguise(std::string rule) {
  if (!rule.starts_with(kDisguisePrefix) ||
      rule.find_first_of("+-", kDisguisePrefix.size()) != kDisguisePrefix.size())
    return rule;
  std::string carried = rule.substr(kDisguisePrefix.size());
  std::replace(carried.begin(), carried.end(), '/', '|');
  const std::string name = carried.substr(1);
  const bool is_known = is_foreign_name(name) || row_of_rule(name) != nullptr ||
                        (name.starts_with('@') && categories().contains(name.substr(1)));
  return is_known ? carried : rule;
}

CommandSet with_subcommands(const CommandRow& row) {
  CommandSet commands;
  commands.set(static_cast<std::size_t>(row.id));
  for (const CommandRow& one : subcommands_of(row)) commands.set(static_cast<std::size_t>(one.id));
  return commands;
}

}  // namespace

const std::map<std::string, CommandSet, std::less<>>& categories() {
  static const auto by_name = [] {
    std::map<std::string, CommandSet, std::less<>> all;
    for (const CommandRow& row : command_rows()) {
      if (row.has(kInternal) || row.is_short_form() || is_rest(row.name)) continue;
      for (const std::string_view name : acl_categories(row))
        all[std::string(name.substr(1))].set(static_cast<std::size_t>(row.id));
    }
    return all;
  }();
  return by_name;
}

Result<void> CommandRules::apply(std::string_view given) {
  const std::string rule = without_disguise(to_lower(given));
  const bool is_allowed = rule.front() == '+';
  const std::string name = rule.substr(1);
  if (name == "@all") {
    set(CommandSet().set(), is_allowed);
    starts_from_all_commands_ = is_allowed;
    rules_.clear();
    return {};
  }
  if (name.starts_with('@')) {
    const auto category = categories().find(name.substr(1));
    if (category == categories().end() && !is_foreign_name(name)) return Error{kUnknownName};
    if (category != categories().end()) set(category->second, is_allowed);
  } else if (is_rest(name)) {
    return Error{"REST is checked as the commands that it stands for, such as GET, SET and DEL"};
  } else if (const CommandRow* row = row_of_rule(name)) {
    set(with_subcommands(*row), is_allowed);
  } else if (what_is_missing_for(name).empty() && !is_foreign_name(name)) {
    if (!is_allowed) return Error{kUnknownName};
    if (Result<void> added = allow_first_argument(name); !added) return added;
  }
  std::erase_if(rules_, [&name](std::string_view earlier) {
    earlier.remove_prefix(1);
    return earlier.starts_with(name) && (earlier.size() == name.size() || earlier[name.size()] == '|');
  });
  rules_.push_back(rule);
  if (!is_allowed || rules_.size() <= limits::kAclPatternsMax) return {};
  return Error{fmt::format("A selector has at most {} rules for commands", limits::kAclPatternsMax)};
}

Result<void> CommandRules::allow_first_argument(const std::string& name) {
  const std::size_t bar = name.rfind('|');
  const CommandRow* row = bar == std::string::npos ? nullptr : row_of_rule(name.substr(0, bar));
  if (row == nullptr) return Error{kUnknownName};
  if (row->is_subcommand()) return Error{"Allowing first-arg of a subcommand is not supported"};
  if (bar + 1 == name.size()) return Error{kRuleSyntaxError};
  // In Redis, DEBUG has arguments rather than subcommands.
  if (!subcommands_of(*row).empty() && row->id != CommandId::kDebug) return Error{kUnknownName};
  allowed_first_arguments_.emplace(row->id, name.substr(bar + 1));
  return {};
}

void CommandRules::set(const CommandSet& commands, bool is_allowed) {
  allowed_ = is_allowed ? allowed_ | commands : allowed_ & ~commands;
  std::erase_if(allowed_first_arguments_,
                [&commands](const auto& one) { return commands[static_cast<std::size_t>(one.first)]; });
}

bool CommandRules::allows_with(CommandId id, std::string_view first) const {
  return !allowed_first_arguments_.empty() && allowed_first_arguments_.contains({id, to_lower(first)});
}

bool CommandRules::allows_all_of(const CommandRules& other) const {
  return (other.allowed_ & ~allowed_).none() &&
         std::ranges::all_of(other.allowed_first_arguments_, [this](const auto& one) {
           return allows(one.first) || allowed_first_arguments_.contains(one);
         });
}

std::string CommandRules::text(Audience audience) const {
  std::string text = starts_from_all_commands_ ? "+@all" : "-@all";
  for (const std::string& rule : rules_) {
    const std::string_view name = std::string_view(rule).substr(1);
    const bool is_carried = audience == Audience::kPeers && is_foreign_name(name);
    text.append(" ").append(is_carried ? carrier_of(rule) : rule);
  }
  return text;
}

}  // namespace ringhold::acl
