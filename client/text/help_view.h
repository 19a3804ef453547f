// HELP in the interactive client, from the command table: no server is needed for it.
#pragma once

#include <span>
#include <string>

namespace ringhold::client {

struct HelpStyle {
  bool colours = false;
  int columns = 0;  // that a line may take; 0: any number
};

// `topic`: nothing, a command ("set"), a command with its subcommand ("config get"), or a group ("@string").
std::string render_help(std::span<const std::string> topic, const HelpStyle& style);

}  // namespace ringhold::client
