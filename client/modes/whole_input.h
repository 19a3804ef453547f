// `ringhold -x`, `ringhold cluster apply FILE`: an argument that is read rather than typed.
#pragma once

#include <string>

#include "common/base/result.h"

namespace ringhold::client {

// All bytes of a file descriptor, as they are: the newline at the end, too. More than a server could take as
// one argument is an error.
Result<std::string> read_whole_input(int input);
// The same of a file, which may be a pipe.
Result<std::string> read_whole_input(const std::string& path);

}  // namespace ringhold::client
