// Runs a command that the user has configured, and returns its output. This must be called from a task.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>

#include "transfer/base/tasks.h"

namespace ringhold::transfer {

// Runs `command` with /bin/sh, without standard input and without the RINGHOLD_* variables, which contain
// passwords. The command shares this process's stderr. It is killed if it exceeds either limit, or if the
// task is cancelled. An error message lacks a subject, which the caller adds: "has ended with status 1".
Result<std::string> output_of_command(Tasks& tasks, const std::string& command, std::size_t bytes_max,
                                      std::chrono::seconds time_max);

}  // namespace ringhold::transfer
