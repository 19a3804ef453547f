// Reads or skips the parts of an RDB file that belong to modules, functions and types that Ringhold lacks.
#pragma once

#include <string>
#include <vector>

#include "common/formats/rdb_forms.h"
#include "common/formats/rdb_input.h"

namespace ringhold::rdb {

// The header of a module's value or auxiliary data.
struct ModuleType {
  std::string name;  // Always nine characters.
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
// Skips the rest of a module's data, which is a sequence of numbers and strings, each preceded by a
// ModulePart opcode. Returns the first two integers in the data.
std::vector<std::uint64_t> skip_module_parts(Input& in);
// Skips the metadata that modules have attached to the next key.
void skip_key_metadata(Input& in);
void skip_array(Input& in);

// Returns the code of a function library. Precondition: the opcode is kLibrary or kEarlyLibrary.
std::string read_library(Input& in, Opcode opcode);

}  // namespace ringhold::rdb
