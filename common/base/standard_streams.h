// Standard input, output and error of the process. Any thread may write.
#pragma once

#include <string_view>

namespace ringhold {

// Call this first in main(). It opens the null device in place of each closed standard stream, whose
// descriptor would otherwise be reused for a socket or a data file.
void open_standard_streams();

// After this call, the functions below never wait for a reader. Text for a pipe, socket or terminal goes
// through a bounded queue and a thread. Text that does not fit is dropped, and the number of dropped lines is
// logged later. Regular files are still written directly, so that a crash loses no line. Call this once,
// before other threads write.
void queue_standard_streams();

// These functions allocate no memory. They return false if the text was dropped or could not be written.
bool write_stdout(std::string_view text);
bool write_stderr(std::string_view text);

// Waits until the queues are empty, for at most a second each. exit() calls this automatically.
void flush_standard_streams();

}  // namespace ringhold
