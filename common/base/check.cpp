#include "common/base/check.h"

#include <cstdio>
#include <cstdlib>

namespace ringhold {

void check_failed(const char* condition, const char* file, int line) {
  std::fprintf(stderr, "fatal: broken invariant: %s at %s:%d; please report this line\n", condition, file,
               line);
  std::abort();
}

// Neither allocates nor runs destructors: there is no memory for that.
void allocation_failed() {
  std::fputs(
      "fatal: out of memory: the system has refused an allocation; give this process more memory or, on a "
      "data server, set a lower --max-memory\n",
      stderr);
  std::_Exit(EXIT_FAILURE);
}

}  // namespace ringhold
