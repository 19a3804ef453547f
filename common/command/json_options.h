// Derives the effects of JSON commands from their paths.
#pragma once

#include <span>
#include <string_view>

#include "common/command/effects.h"

namespace ringhold {

// Returns false only if the path has at most one match. The path is not parsed, so a name such as ["a:b"]
// also gives true.
inline bool may_match_several(std::string_view path) {
  return path.find_first_of("*?,:") != std::string_view::npos || path.find("..") != std::string_view::npos;
}

// Refines the default effects of a JSON command from its paths. See CommandRow::effects.
void effects_of_json(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);

}  // namespace ringhold
