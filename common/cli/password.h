// Reads the client's password from a file or the terminal, and hides the passwords of a command line.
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

// Overwrites the passwords among a program's arguments, which every user of the machine can read: those of URLs, of
// -a and --pass, and of commands such as AUTH and ACL SETUSER. Copy the arguments first.
void hide_passwords(int argc, char** argv);

// Asks for a password on the terminal, with echo turned off.
Result<std::string> prompt_password(const std::string& prompt);

}  // namespace ringhold
