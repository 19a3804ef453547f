// Linked into the libraries that give a server another wall clock. The kernel goes by the real one: it would end a wait at once
// whose deadline was reckoned from a clock that is behind, and jemalloc's background thread would take a whole core.
#define _GNU_SOURCE
#include <pthread.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

// A condition does not tell which clock it has, but no monotonic one has run for thirty years.
static const time_t earliest_wall_time = 1000000000;
static const long long second = 1000000000;

static long long nanoseconds(const struct timespec* time) { return time->tv_sec * second + time->tv_nsec; }

int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex, const struct timespec* deadline) {
  if (deadline->tv_sec < earliest_wall_time) return pthread_cond_clockwait(condition, mutex, CLOCK_MONOTONIC, deadline);
  struct timespec shown, real;
  clock_gettime(CLOCK_REALTIME, &shown);
  syscall(SYS_clock_gettime, CLOCK_REALTIME, &real);
  const long long until = nanoseconds(&real) + (nanoseconds(deadline) - nanoseconds(&shown));
  const struct timespec real_deadline = {until / second, until % second};
  return pthread_cond_clockwait(condition, mutex, CLOCK_REALTIME, &real_deadline);
}
