// Settings of the whole process: signals and the limit of open files.
#pragma once

#include <sched.h>
#include <uv.h>

namespace ringhold {

// Makes a closed pipe, and a file at its size limit (ulimit -f), errors of the write, like a full disk.
void ignore_write_signals();

// Does that, and raises the limit of open files as far as allowed.
void prepare_process();

// The limit of open descriptors.
int descriptor_limit();

// The cores that this process may run on: at least one.
inline unsigned usable_cores() {
#if UV_VERSION_HEX >= 0x012C00  // 1.44
  return uv_available_parallelism();
#else
  cpu_set_t cores{};
  return sched_getaffinity(0, sizeof(cores), &cores) == 0 ? static_cast<unsigned>(CPU_COUNT(&cores)) : 1;
#endif
}

}  // namespace ringhold
