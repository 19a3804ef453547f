// common/base/log.h for the installed library: a library does not write to its program's stderr. What
// concerns the program is a Failure.
#include <cstdio>

#include "common/base/log.h"
#include "common/base/standard_streams.h"

namespace ringhold {

// Only for the message with which common/base/check.h ends the program.
bool write_stderr(std::string_view text) {
  return std::fwrite(text.data(), 1, text.size(), stderr) == text.size();
}
void flush_standard_streams() {}

}  // namespace ringhold

namespace ringhold::log {

bool set_level(std::string_view /*name*/) {
  return true;
}
void set_level(Level /*level*/) {}
bool enabled(Level /*level*/) {
  return false;
}
void write(Level /*level*/, std::string_view /*text*/) {}

}  // namespace ringhold::log
