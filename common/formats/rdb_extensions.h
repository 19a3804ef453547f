// What modules and functions have in an RDB, and the types that Ringhold lacks.
#pragma once

#include <string>

#include "common/formats/rdb_forms.h"
#include "common/formats/rdb_input.h"

namespace ringhold::rdb {

// Reads the ID with which a module's value or data begins, and returns the name in it.
std::string read_module_name(Input& in);
// Skips the rest, in which an opcode precedes each part.
void skip_module_parts(Input& in);
// Skips what modules have attached to the next key.
void skip_key_metadata(Input& in);
void skip_array(Input& in);

// The code of a library of functions. Precondition: the opcode is kLibrary or kEarlyLibrary.
std::string read_library(Input& in, Opcode opcode);

}  // namespace ringhold::rdb
