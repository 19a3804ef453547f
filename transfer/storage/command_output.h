// Runs a command of the user's, and returns what it prints. For code in a task.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>

#include "transfer/base/tasks.h"

namespace ringhold::transfer {

// By /bin/sh, without input and without the RINGHOLD_* variables, which hold passwords. Its errors go to this
// process's stderr. It is killed beyond either limit, and if the task is cancelled. The error is a predicate:
// "has ended with status 1".
Result<std::string> output_of_command(Tasks& tasks, const std::string& command, std::size_t bytes_max,
                                      std::chrono::seconds time_max);

}  // namespace ringhold::transfer
