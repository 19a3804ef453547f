// Turns Ctrl-C into a flag that long-running operations poll.
#pragma once

#include <atomic>

namespace ringhold::client {

// The flag is true after a SIGINT until the caller resets it. It is global because a signal handler can reach
// nothing else.
std::atomic<bool>& interrupted();

// From now on SIGINT sets the flag instead of ending the program.
void catch_interrupts();

// Call this after a Ctrl-C that ended a mode normally. It prints a newline, so that later output does not
// follow the "^C".
void end_line_of_interrupt();

}  // namespace ringhold::client
