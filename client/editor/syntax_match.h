// Matches typed arguments against a command's syntax, to find what may follow them. Hints and completion use
// this.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/command/syntax.h"

namespace ringhold::client {

struct SyntaxRest {
  std::string text;  // The remaining syntax in the command table's notation, such as "value [NX | XX]".
  std::vector<std::string_view> tokens;  // The keywords that may come next, as views into the nodes.
  std::string_view value;                // The name of the value that may come next, such as "key", or empty.
};

// Returns the syntax that may follow `args`. Optional arguments are accepted in any order, as the servers
// accept them. If the arguments do not match the syntax, the result is empty.
SyntaxRest rest_of_syntax(const std::vector<SyntaxNode>& nodes, std::span<const std::string_view> args);

}  // namespace ringhold::client
