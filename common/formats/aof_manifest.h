// Reads the manifest that Redis 7 and Valkey keep beside their append-only files. Each line consists of name
// and value pairs:
//
//   file appendonly.aof.2.base.rdb seq 2 type b
//   file "with a space.2.incr.aof" seq 2 type i startoffset 0
//
// The type is b for the base file, i for a file of commands that follow the base, and h for an obsolete file.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"

namespace ringhold::aof {

// Returns true if a file that begins with these bytes looks like a manifest.
bool is_manifest(std::string_view beginning);

// Returns the names of the files to load, in order and without a directory. The list is never empty. An error
// about a specific line begins with "line N: ".
Result<std::vector<std::string>> read_manifest(std::string_view text);

}  // namespace ringhold::aof
