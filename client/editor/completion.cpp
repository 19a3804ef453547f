#include "client/editor/completion.h"

#include <algorithm>
#include <span>

#include "client/editor/syntax_match.h"
#include "client/text/subcommands.h"
#include "common/base/text.h"
#include "common/command/command_table.h"
#include "common/resp/split_arguments.h"

namespace ringhold::client {

namespace {

using Views = std::vector<std::string_view>;

// A command that the prompt handles itself, without sending it to the server.
struct PromptCommand {
  std::string_view name;
  std::string_view syntax;
};
constexpr PromptCommand kOwnWords[] = {
    {"clear", ""}, {"connect", "host:port"}, {"exit", ""}, {"help", "[command-name | @group]"}, {"quit", ""},
};

// A command's argument that takes one of a fixed set of values.
struct NamedValues {
  std::string_view value;
  std::vector<std::string_view> words;
};
const std::vector<NamedValues>& named_values() {
  static const std::vector<NamedValues> values = {
      {"type", {"STRING", "LIST", "SET", "ZSET", "HASH"}},
      {"section",
       {"SERVER", "CLIENTS", "MEMORY", "PERSISTENCE", "STATS", "REPLICATION", "CPU", "COMMANDSTATS",
        "ERRORSTATS", "CLUSTER", "KEYSPACE", "ALL", "EVERYTHING"}},
      {"protover", {"2", "3"}},
  };
  return values;
}

bool begins_with(std::string_view name, std::string_view begun) {
  return name.size() >= begun.size() && equals_ignore_case(name.substr(0, begun.size()), begun);
}

// Returns true if the first letter in `text` is upper case.
bool is_upper(std::string_view text) {
  const auto letter =
      std::find_if(text.begin(), text.end(), [](char c) { return (c | 0x20) >= 'a' && (c | 0x20) <= 'z'; });
  return letter != text.end() && *letter <= 'Z';
}

// The typed line, split into arguments. The last argument is the one being typed, and is empty after a space.
struct TypedLine {
  std::string storage;
  Views words;
  std::size_t typed = 0;  // The length of the last argument in bytes.
  bool valid = false;
};
void read_line(std::string_view line, TypedLine& typed) {
  if (!split_arguments(line, typed.storage, typed.words)) return;
  if (line.empty() || line.back() == ' ' || line.back() == '\t') typed.words.emplace_back();
  typed.typed = typed.words.back().size();
  // A quoted word is a value, and is not completed, because its typed form differs from its content.
  typed.valid = line.ends_with(typed.words.back());
  if (typed.words.size() > 1 && parse_int64(typed.words[0])) typed.words.erase(typed.words.begin());
}

// The command whose arguments are being typed, and the number of words in its name. An abbreviation is chosen
// only if no other command has that name.
struct TypedCommandName {
  const CommandRow* row = nullptr;
  std::size_t words = 0;
};
TypedCommandName find_named(const Views& words) {
  TypedCommandName found;
  for (const CommandRow& row : command_rows()) {
    const std::size_t bar = row.name.find('|');
    const bool sub = bar != std::string_view::npos;
    if (row.has(kInternal)) continue;
    if (!equals_ignore_case(row.name.substr(0, bar), words[0])) continue;
    if (sub && (words.size() < 2 || !equals_ignore_case(row.name.substr(bar + 1), words[1]))) continue;
    if (!found.row || (found.row->is_short_form() && !row.is_short_form()) || (sub && found.words == 1)) {
      found = {&row, sub ? std::size_t{2} : std::size_t{1}};
    }
  }
  return found;
}

const PromptCommand* find_own(std::string_view name) {
  for (const PromptCommand& word : kOwnWords) {
    if (equals_ignore_case(word.name, name)) return &word;
  }
  return nullptr;
}

// Returns the client's subcommand with this name, or null. It returns null for `cluster` and `restore`,
// because the command table describes those names.
const Subcommand* find_own_subcommand(std::string_view name) {
  return find_row(name) == nullptr ? subcommand_named(to_lower(name)) : nullptr;
}

std::string_view subcommand_of(const CommandRow& row) {
  return row.name.substr(std::min(row.name.find('|') + 1, row.name.size()));
}

void offer_names(std::string_view begun, std::vector<std::string>& words) {
  for (const CommandRow& row : command_rows()) {
    if (!row.is_subcommand() && !row.has(kInternal) && begins_with(row.name, begun))
      words.emplace_back(row.name);
  }
}
void offer_groups(std::string_view begun, std::vector<std::string>& words) {
  for (const CommandRow& row : command_rows()) {
    const std::string group = "@" + std::string(group_name(row.group));
    if (begins_with(group, begun)) words.push_back(group);
  }
}

// Adds the subcommands or option keywords that may come next.
void add_argument_completions(const Views& all, std::vector<std::string>& words) {
  const Views before(all.begin(), all.end() - 1);
  const std::string_view begun = all.back();
  const TypedCommandName named = find_named(before);
  if (!named.row) return;
  const auto subcommands = subcommands_of(*named.row);
  if (!subcommands.empty()) {
    for (const CommandRow& row : subcommands) {
      if (before.size() == 1 && begins_with(subcommand_of(row), begun))
        words.emplace_back(subcommand_of(row));
    }
    return;
  }
  const std::vector<SyntaxNode> syntax = parse_syntax(named.row->syntax);
  const SyntaxRest rest = rest_of_syntax(syntax, std::span(before).subspan(named.words));
  for (const std::string_view token : rest.tokens) {
    if (begins_with(token, begun)) words.push_back(to_lower(token));
  }
  if (rest.value == "command-name") offer_names(begun, words);
  for (const NamedValues& values : named_values()) {
    if (values.value != rest.value) continue;
    for (const std::string_view word : values.words) {
      if (begins_with(word, begun)) words.push_back(to_lower(word));
    }
  }
}

void offer_help(Views words, std::vector<std::string>& offered) {
  words.erase(words.begin());
  const std::string_view begun = words.back();
  if (words.size() == 1) {
    if (!begun.empty() && begun.front() == '@') return offer_groups(begun, offered);
    return offer_names(begun, offered);
  }
  if (words.size() > 2) return;
  const TypedCommandName named = find_named({words[0]});
  if (named.row && !subcommands_of(*named.row).empty()) add_argument_completions(words, offered);
}

std::string join_subcommands(const CommandRow& row) {
  std::string text;
  for (const CommandRow& sub : subcommands_of(row)) {
    text += (text.empty() ? "" : " | ") + to_upper(subcommand_of(sub));
  }
  return "<" + text + ">";
}

// Returns the syntax that follows `words`, all of which are complete.
std::string syntax_after(const Views& words) {
  if (const PromptCommand* own = find_own(words[0])) return words.size() == 1 ? std::string(own->syntax) : "";
  if (const Subcommand* own = find_own_subcommand(words[0]))
    return words.size() == 1 ? std::string(own->hint) : "";
  const TypedCommandName named = find_named(words);
  if (!named.row) return "";
  if (!subcommands_of(*named.row).empty()) return words.size() == 1 ? join_subcommands(*named.row) : "";
  return rest_of_syntax(parse_syntax(named.row->syntax), std::span(words).subspan(named.words)).text;
}

}  // namespace

Completion complete_command(std::string_view line) {
  TypedLine typed;
  read_line(line, typed);
  if (!typed.valid) return {};
  const Views& words = typed.words;
  Completion completion{.typed = typed.typed, .words = {}};
  if (words.size() == 1) {
    offer_names(words[0], completion.words);
    for (const PromptCommand& own : kOwnWords) {
      if (begins_with(own.name, words[0])) completion.words.emplace_back(own.name);
    }
    for (const Subcommand& own : subcommands()) {
      if (begins_with(own.name, words[0])) completion.words.emplace_back(own.name);
    }
  } else if (equals_ignore_case(words[0], "help")) {
    offer_help(words, completion.words);
  } else if (const Subcommand* own = find_own_subcommand(words[0])) {
    for (const std::string_view word : split_at(own->words, ' ')) {
      if (words.size() == 2 && !word.empty() && begins_with(word, words[1]))
        completion.words.emplace_back(word);
    }
    return completion;  // Subcommands exist only in lower case.
  } else {
    add_argument_completions(words, completion.words);
  }
  std::sort(completion.words.begin(), completion.words.end());
  completion.words.erase(std::unique(completion.words.begin(), completion.words.end()),
                         completion.words.end());
  if (is_upper(words.back().empty() ? words.front() : words.back())) {
    for (std::string& word : completion.words) word = to_upper(word);
  }
  return completion;
}

std::string hint_for(std::string_view line) {
  TypedLine typed;
  read_line(line, typed);
  if (!typed.valid) return "";
  Views& words = typed.words;
  const bool is_after_space = words.back().empty();
  if (is_after_space) words.pop_back();
  if (words.empty()) return "";
  // Show no hint during a partly typed keyword, which would be mistaken for a value.
  if (!is_after_space && words.size() > 1) {
    const Completion completion = complete_command(line);
    const bool complete =
        std::any_of(completion.words.begin(), completion.words.end(),
                    [&](const std::string& word) { return equals_ignore_case(word, words.back()); });
    if (!completion.words.empty() && !complete) return "";
  }
  const std::string rest = syntax_after(words);
  if (rest.empty()) return "";
  return is_after_space ? rest : " " + rest;
}

}  // namespace ringhold::client
