#include "common/base/check.h"

#include <array>
#include <cstdio>
#include <cstdlib>

#include "common/base/standard_streams.h"

namespace ringhold {

void check_failed(const char* condition, const char* file, int line) {
  std::array<char, 1024> text{};
  std::snprintf(text.data(), text.size(), "fatal: broken invariant: %s at %s:%d; please report this line\n",
                condition, file, line);
  write_stderr(text.data());
  flush_standard_streams();
  std::abort();
}

// Neither allocates nor runs destructors: there is no memory for that.
void allocation_failed() {
  write_stderr(
      "fatal: out of memory: the system has refused an allocation; give this process more memory or, on a "
      "data server, set a lower --max-memory\n");
  flush_standard_streams();
  std::_Exit(EXIT_FAILURE);
}

}  // namespace ringhold
