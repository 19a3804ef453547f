// Reads an argument from standard input or a file, as for `ringhold -x` and `ringhold cluster apply FILE`.
#pragma once

#include <string>

#include "common/base/result.h"

namespace ringhold::client {

// Returns all bytes of a file descriptor unchanged, including a final newline. Fails if the input is larger
// than a server accepts as one argument.
Result<std::string> read_whole_input(int input);
// Like the function above, for a file, which may be a named pipe.
Result<std::string> read_whole_input(const std::string& path);

}  // namespace ringhold::client
