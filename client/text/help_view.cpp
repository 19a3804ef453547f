#include "client/text/help_view.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

#include "client/text/subcommands.h"
#include "client/text/text_table.h"
#include "common/base/text.h"
#include "common/base/wrapping.h"
#include "common/command/command_table.h"

namespace ringhold::client {

namespace {

std::string intro(int columns) {
  std::set<std::string_view> groups;
  for (const CommandRow& row : command_rows()) groups.insert(group_name(row.group));
  std::vector<std::string_view> names;
  for (const Subcommand& subcommand : subcommands()) names.push_back(subcommand.name);
  const std::string lines[] = {
      fmt::format("\"help @GROUP\" lists the commands of a group: @{}", fmt::join(groups, " @")),
      "\"help COMMAND\" explains a command; TAB completes commands and keys",
      "\"status\" shows the cluster, \"clear\" clears the screen, \"quit\" ends",
      fmt::format("\"help NAME\" also explains the subcommands of ringhold: {}", fmt::join(names, ", "))};
  std::string out;
  for (const std::string& line : lines) out += wrapped(line, {.columns = columns, .indent = 2}) + "\n";
  return out;
}

// Turns "config|get" into "CONFIG GET".
std::string shown_name(const CommandRow& row) {
  std::string name = to_upper(row.name);
  std::replace(name.begin(), name.end(), '|', ' ');
  return name;
}

std::string explain(const CommandRow& row, const HelpStyle& style) {
  const auto paint = [&style](std::string_view text, Colour colour) {
    return style.colours ? coloured(text, colour) : std::string(text);
  };
  const auto behind = [&style](std::string_view name, std::string_view text) {
    return wrapped(text, {.columns = style.columns, .indent = 4, .used = static_cast<int>(name.size()) + 3});
  };
  const std::string command = shown_name(row);
  std::string out = fmt::format("\n  {} {}\n", paint(command, Colour::kBold),
                                paint(behind(command, row.syntax), Colour::kDim));
  const auto line = [&](std::string_view name, std::string_view text) {
    if (!text.empty()) out += fmt::format("  {} {}\n", paint(name, Colour::kYellow), behind(name, text));
  };
  line("summary:", row.summary);
  line("complexity:", row.complexity);
  line("since:", row.since);
  line("group:", group_name(row.group));
  line("short for:", row.rewrite);
  return out;
}

// Returns true if `row` is the named command, or one of its subcommands or abbreviations.
bool belongs_to(const CommandRow& row, std::string_view name) {
  if (row.name == name) return true;
  return row.name.size() > name.size() && row.name.starts_with(name) && row.name[name.size()] == '|';
}

}  // namespace

std::string render_help(std::span<const std::string> topic, const HelpStyle& style) {
  if (topic.empty()) return intro(style.columns);
  const std::string wanted = to_lower(fmt::format("{}", fmt::join(topic, "|")));
  std::string out;
  for (const CommandRow& row : command_rows()) {
    if (row.has(kInternal)) continue;
    const bool of_group =
        wanted.starts_with('@') && group_name(row.group) == std::string_view(wanted).substr(1);
    if (of_group || belongs_to(row, wanted)) out += explain(row, style);
  }
  if (const Subcommand* subcommand = subcommand_named(wanted)) {
    const std::string lines(subcommand->help);
    out += "\n" + (style.columns > 0 ? wrapped_columns(lines, style.columns) : lines);
  }
  if (out.empty())
    return wrapped(fmt::format("No help for '{}'; \"help\" alone lists the groups.", printable(wanted)),
                   {.columns = style.columns}) +
           "\n";
  return out + "\n";
}

}  // namespace ringhold::client
