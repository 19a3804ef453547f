// Renders HELP for the interactive prompt from the command table, without asking a server.
#pragma once

#include <span>
#include <string>

namespace ringhold::client {

struct HelpStyle {
  bool colours = false;
  int columns = 0;  // The maximum line width, or 0 for no limit.
};

// `topic` is empty, a command ("set"), a command with its subcommand ("config get"), or a group ("@string").
std::string render_help(std::span<const std::string> topic, const HelpStyle& style);

}  // namespace ringhold::client
