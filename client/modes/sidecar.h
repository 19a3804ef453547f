// Runs a program in place of this process, with a background process (the sidecar) that serves it.
//
// The program keeps the process ID, so signals, job control, the terminal and the exit status need no
// forwarding. The sidecar is not the program's child, so a program that waits for all its children does not
// hang. Containers need extra care; see container_parent.h.
#pragma once

#include <functional>
#include <string>
#include <vector>

namespace ringhold::client {

// In the sidecar, this function calls `serve` with a descriptor that becomes readable when the program has
// exited, and then returns 0. In the original process, it returns only after reporting a failure. As in a
// shell, the result is then 127 if the program was not found, and 126 if it cannot be run. Precondition: the
// process has one thread.
int exec_with_sidecar(std::vector<std::string> program, const std::function<void(int program_exit)>& serve);

}  // namespace ringhold::client
