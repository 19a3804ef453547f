// Preloaded into a server: its wall clock stands at what the file DIFFERENTIAL_CLOCK says, eight bytes, in milliseconds.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>
static volatile long long *now_ms;
static int (*real)(clockid_t, struct timespec *);
__attribute__((constructor)) static void open_clock(void) {
  int fd = open(getenv("DIFFERENTIAL_CLOCK"), O_RDONLY);
  void *mapped = fd < 0 ? MAP_FAILED : mmap(0, sizeof(long long), PROT_READ, MAP_SHARED, fd, 0);
  if (mapped == MAP_FAILED) abort();
  close(fd);
  now_ms = mapped;
}
int clock_gettime(clockid_t id, struct timespec *ts) {
  if (!real) real = (int (*)(clockid_t, struct timespec *))dlsym(RTLD_NEXT, "clock_gettime");
  if (id != CLOCK_REALTIME || !now_ms) return real(id, ts);
  long long now = *now_ms;
  ts->tv_sec = now / 1000;
  ts->tv_nsec = now % 1000 * 1000000;
  return 0;
}
int gettimeofday(struct timeval *tv, void *tz) {
  struct timespec ts;
  (void)tz;
  clock_gettime(CLOCK_REALTIME, &ts);
  tv->tv_sec = ts.tv_sec;
  tv->tv_usec = ts.tv_nsec / 1000;
  return 0;
}
