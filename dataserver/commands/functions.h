// What FUNCTION LOAD and FUNCTION RESTORE would make of a shard's libraries.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "common/base/release_level.h"
#include "common/base/result.h"
#include "common/command/command_table.h"
#include "dataserver/commands/function_libraries.h"
#include "dataserver/commands/script_runner.h"

namespace ringhold {

struct NewLibraries {
  FunctionLibraries::Codes codes;
  bool replaces_all = false;
};

// An error has Redis's text. The level of the log decides which payloads are known. Precondition: it is one
// of the two.
Result<NewLibraries> read_new_libraries(const CommandRow& row, std::span<const std::string_view> args,
                                        const FunctionLibraries& old, ReleaseLevel level = kOwnLevel);
// Whether Lua understands them, and their functions have names of their own. The log has only those that were
// checked. An error's text, or none.
std::string check_new_libraries(const NewLibraries& added, const FunctionLibraries& old,
                                ScriptRunner& scripts);

}  // namespace ringhold
