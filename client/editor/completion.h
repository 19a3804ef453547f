// Tab completion and hints, based on the command table. Completion covers commands, subcommands and option
// keywords. A hint shows the arguments that remain to be typed.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace ringhold::client {

struct Completion {
  std::size_t typed = 0;  // The length in bytes of the word that is being typed.
  // The possible replacements for that word, sorted, and in the letter case that the user typed.
  std::vector<std::string> words;
};

// Completes the last word of `line`, which is empty if the line ends with a space. It offers nothing in the
// position of a value or a key. Keys are completed by key_completion.h.
Completion complete_command(std::string_view line);

// Returns the syntax that may follow `line`, for display after it. The hint begins with a space unless the
// line ends with one. It is empty until a command's name is complete, and for unknown commands.
std::string hint_for(std::string_view line);

}  // namespace ringhold::client
