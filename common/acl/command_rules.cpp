#include "common/acl/command_rules.h"

#include <fmt/core.h>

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

// A short form stands for its full command.
const CommandRow* row_of_rule(std::string_view name) {
  const CommandRow* row = find_row(name);
  if (row == nullptr || row->has(kInternal)) return nullptr;
  return row->is_short_form() ? find_row(row->rewrite.substr(0, row->rewrite.find(' '))) : row;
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

Result<void> CommandRules::apply(std::string_view rule) {
  const bool is_allowed = rule.front() == '+';
  const std::string name = to_lower(rule.substr(1));
  if (name == "@all") {
    set(CommandSet().set(), is_allowed);
    begins_with_all_ = is_allowed;
    rules_.clear();
    return {};
  }
  if (name.starts_with('@')) {
    const auto category = categories().find(name.substr(1));
    if (category == categories().end()) return Error{kUnknownName};
    set(category->second, is_allowed);
  } else if (is_rest(name)) {
    return Error{"REST is checked as the commands that it stands for, such as GET, SET and DEL"};
  } else if (const CommandRow* row = row_of_rule(name)) {
    set(with_subcommands(*row), is_allowed);
  } else if (what_is_missing_for(name).empty()) {  // files from Redis name commands that only Redis has
    if (!is_allowed) return Error{kUnknownName};
    if (Result<void> added = allow_first_argument(name); !added) return added;
  }
  std::erase_if(rules_, [&name](std::string_view earlier) {
    earlier.remove_prefix(1);
    return earlier.starts_with(name) && (earlier.size() == name.size() || earlier[name.size()] == '|');
  });
  rules_.push_back(rule.front() + name);
  if (rules_.size() <= limits::kAclPatternsMax) return {};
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
  first_arguments_.emplace(row->id, name.substr(bar + 1));
  return {};
}

void CommandRules::set(const CommandSet& commands, bool is_allowed) {
  allowed_ = is_allowed ? allowed_ | commands : allowed_ & ~commands;
  std::erase_if(first_arguments_,
                [&commands](const auto& one) { return commands[static_cast<std::size_t>(one.first)]; });
}

bool CommandRules::allows_with(CommandId id, std::string_view first) const {
  return !first_arguments_.empty() && first_arguments_.contains({id, to_lower(first)});
}

std::string CommandRules::text() const {
  std::string text = begins_with_all_ ? "+@all" : "-@all";
  for (const std::string& rule : rules_) text.append(" ").append(rule);
  return text;
}

}  // namespace ringhold::acl
