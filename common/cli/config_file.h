// Reads the file given by --config: one option per line, NAME = VALUE, in TOML.
//
// Beyond TOML, quotes around text are optional, and names may be written with '_' for '-' and in capitals.
// Sections, lists and multi-line text are errors, because no option needs them.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"

namespace ringhold {

struct ConfigEntry {
  std::size_t line = 1;
  std::string name;                  // as the flag is called, without its dashes
  std::optional<std::string> value;  // nullopt: the line is only a name, which is enough for a switch
};

// Errors begin with the line ("line 7: "). A duplicate name is an error.
Result<std::vector<ConfigEntry>> parse_config(std::string_view bytes);

// Errors name the file, which may also be a pipe.
Result<std::string> read_config_file(const std::string& path);

}  // namespace ringhold
