// Reads the client's password from a file or the terminal. Passwords are never taken from the command line,
// because every user of the machine can read that.
#pragma once

#include <string>

#include "common/base/result.h"

namespace ringhold {

// Returns true if a file with this mode is too open to hold passwords. Read access for the group is allowed,
// because Kubernetes mounts a Secret that way.
inline bool is_open_to_others(unsigned mode) {
  return (mode & 0037U) != 0;
}

// Returns the first line of the file at `path`, converted to UTF-8. Fails if other users can read the file.
Result<std::string> read_password_file(const std::string& path);

// Asks for a password on the terminal, with echo turned off.
Result<std::string> prompt_password(const std::string& prompt);

}  // namespace ringhold
