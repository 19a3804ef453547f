// Preloaded into a server: the coarse clock, by which it judges how long work has taken, runs 25 times as fast.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <time.h>

int clock_gettime(clockid_t clock, struct timespec* now) {
  static int (*real)(clockid_t, struct timespec*);
  if (!real) real = (int (*)(clockid_t, struct timespec*))dlsym(RTLD_NEXT, "clock_gettime");
  const int result = real(clock, now);
  if (result != 0 || clock != CLOCK_MONOTONIC_COARSE) return result;
  const long long nanoseconds = 25LL * now->tv_nsec;
  now->tv_sec = 25 * now->tv_sec + nanoseconds / 1000000000;
  now->tv_nsec = nanoseconds % 1000000000;
  return 0;
}
