// Preloaded, it gives the files under raft/ a disk of RINGHOLD_TEST_DISK_BYTES a second and 3,000 operations
// a second, without a cache. The disk serves one operation after the other. A sync takes 1 ms, and does not
// reach the real disk, which other servers share.
#define _GNU_SOURCE
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const int64_t kSecondNs = 1000000000;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int64_t free_at_ns;

static int is_throttled(int file) {
  char link[40];
  char path[1024] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", file);
  return readlink(link, path, sizeof path - 1) > 0 && strstr(path, "/raft/") != NULL;
}

// The time of the real operation counts as part of the throttled one.
static ssize_t throttle(long call, int file, const void* bytes, size_t count, off_t offset) {
  if (!is_throttled(file)) return syscall(call, file, bytes, count, offset);
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  const int64_t now_ns = time.tv_sec * kSecondNs + time.tv_nsec;
  int64_t cost_ns = (int64_t)count * kSecondNs / atoll(getenv("RINGHOLD_TEST_DISK_BYTES"));
  if (cost_ns < kSecondNs / 3000) cost_ns = kSecondNs / 3000;
  pthread_mutex_lock(&mutex);
  free_at_ns = (free_at_ns > now_ns ? free_at_ns : now_ns) + cost_ns;
  time = (struct timespec){free_at_ns / kSecondNs, free_at_ns % kSecondNs};
  pthread_mutex_unlock(&mutex);
  fcntl(file, F_SETFL, fcntl(file, F_GETFL) & ~O_DIRECT);
  const ssize_t done = syscall(call, file, bytes, count, offset);
  clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, NULL);
  return done;
}

ssize_t read(int file, void* bytes, size_t count) {
  return throttle(SYS_read, file, bytes, count, 0);
}

ssize_t pread(int file, void* bytes, size_t count, off_t offset) {
  return throttle(SYS_pread64, file, bytes, count, offset);
}

ssize_t pwrite(int file, const void* bytes, size_t count, off_t offset) {
  return throttle(SYS_pwrite64, file, bytes, count, offset);
}

static int pretend_sync(void) {
  usleep(1000);
  return 0;
}

int fdatasync(int file) {
  return is_throttled(file) ? pretend_sync() : (int)syscall(SYS_fdatasync, file);
}

int fsync(int file) {
  return is_throttled(file) ? pretend_sync() : (int)syscall(SYS_fsync, file);
}
