// Locks between processes (flock). The kernel releases a lock when its process ends, even by kill -9, so
// there are no stale locks.
#pragma once

#include <string>

#include "common/reactor/disk.h"

namespace ringhold {

// See Disk::lock_file. The holder writes its process id into the file, for the error message of a second
// process.
Result<LockAttempt> lock_file(const std::string& path);

// Whether some process holds that lock now. It changes nothing.
bool is_file_locked(const std::string& path);

}  // namespace ringhold
