// Reads the manifest that Redis 7 and Valkey keep beside their append-only files. Each line has pairs of
// words:
//
//   file appendonly.aof.2.base.rdb seq 2 type b
//   file "with a space.2.incr.aof" seq 2 type i startoffset 0
//
// Types: b the base, i commands that follow it, h a file that is no longer needed.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"

namespace ringhold::aof {

// Whether a file that begins with these bytes is meant to be one.
bool is_manifest(std::string_view beginning);

// The names of the files that are to be loaded, in order; not empty. They have no directory. Errors begin
// with "line N: " if they are about one.
Result<std::vector<std::string>> read_manifest(std::string_view text);

}  // namespace ringhold::aof
