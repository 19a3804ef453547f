// Where the client's password comes from: never from the command line, which everybody on the machine can
// read.
#pragma once

#include <string>

#include "common/base/result.h"

namespace ringhold {

// Whether a file of that mode is unfit for passwords. Its group may read it: that is how Kubernetes gives a
// Secret to a process.
inline bool is_open_to_others(unsigned mode) {
  return (mode & 0037U) != 0;
}

// The first line of the file at `path`, in UTF-8 whatever the file was saved as. A file that others may read
// is refused.
Result<std::string> read_password_file(const std::string& path);

// Asks on the terminal, without showing what is typed.
Result<std::string> prompt_password(const std::string& prompt);

}  // namespace ringhold
