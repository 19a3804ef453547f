// Standard input, output and error of the process. Any thread may write.
#pragma once

#include <string_view>

namespace ringhold {

// Call it first in main. Opens the null device in place of each closed stream, whose number would otherwise
// go to a socket or a data file.
void open_standard_streams();

// From now on, the functions below never wait for a reader: text for a pipe, socket or terminal goes through
// a bounded queue and a thread. What does not fit is dropped, and the log says later how many lines. Regular
// files are still written directly, so that a crash loses no line. Call it once, before other threads write.
void queue_standard_streams();

// These allocate no memory. False if the text was dropped, or could not be written.
bool write_stdout(std::string_view text);
bool write_stderr(std::string_view text);

// Waits until the queues are empty, for at most a second each. exit() does this by itself.
void flush_standard_streams();

}  // namespace ringhold
