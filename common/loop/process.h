// Settings of the whole process: signals and the limit of open files.
#pragma once

#include <sched.h>
#include <uv.h>

#include <functional>
#include <vector>

#include "common/loop/loop.h"

namespace ringhold {

// Call it first in main. Ignores SIGPIPE and SIGXFSZ, and raises the limit of open files as far as allowed.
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

// SignalWatch: calls functions on the loop when signals arrive.
class SignalWatch {
 public:
  explicit SignalWatch(Loop& loop) : loop_(loop) {}
  ~SignalWatch();
  SignalWatch(const SignalWatch&) = delete;
  SignalWatch& operator=(const SignalWatch&) = delete;

  void on(int signal, std::function<void()> callback);

 private:
  struct Handle;

  Loop& loop_;
  std::vector<Handle*> handles_;  // owned by the loop until their close callbacks
};

}  // namespace ringhold
