// What modules and functions have in an RDB, and the types that Ringhold lacks.
#pragma once

#include <string>
#include <vector>

#include "common/formats/rdb_forms.h"
#include "common/formats/rdb_input.h"

namespace ringhold::rdb {

// What a module's value or data begins with.
struct ModuleType {
  std::string name;  // nine characters
  std::uint64_t encoding = 0;
};
ModuleType read_module_type(Input& in);
std::uint64_t module_type_id(const ModuleType& type);

enum ModulePart : std::uint8_t {
  kEndOfParts,
  kSignedPart,
  kUnsignedPart,
  kFloatPart,
  kDoublePart,
  kStringPart
};
// Skips the rest, in which an opcode precedes each part.
// Returns the first numbers among them.
std::vector<std::uint64_t> skip_module_parts(Input& in);
// Skips what modules have attached to the next key.
void skip_key_metadata(Input& in);
void skip_array(Input& in);

// The code of a library of functions. Precondition: the opcode is kLibrary or kEarlyLibrary.
std::string read_library(Input& in, Opcode opcode);

}  // namespace ringhold::rdb
