// Script: a text as a client has sent it, and what its first line says of it:
//
//   #!lua flags=no-writes,allow-oom
//
// Without such a line, it may do everything.
#pragma once

#include <string>
#include <string_view>

#include "common/base/result.h"

namespace ringhold::lua {

struct Script {
  std::string name;      // SHA-1 of the text
  std::string function;  // of a library, which has this script as a function; the name is unique, too
  std::string text;      // without the first line's content, if that says something
  bool has_flags = false;
  bool may_write = true;
  bool may_run_without_memory = true;
  std::string shebang = {};  // what `text` lacks

  // An error (Redis's text) where the first line makes no sense.
  static Result<Script> read(std::string_view text);
};

}  // namespace ringhold::lua
