// A library for LD_PRELOAD with a second model of a cloud's disk: the write itself takes 2 ms longer. For a file
// that bypasses the page cache, that is each pwrite(). For other files it is the sync, which does the writing.

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <ctime>

namespace {

constexpr timespec kDelay{.tv_sec = 0, .tv_nsec = 2'000'000};

bool bypasses_cache(int descriptor) {
  return (fcntl(descriptor, F_GETFL) & O_DIRECT) != 0;
}

int sync_slowly(long call, int descriptor) {
  if (!bypasses_cache(descriptor)) nanosleep(&kDelay, nullptr);
  return static_cast<int>(syscall(call, descriptor));
}

}  // namespace

extern "C" ssize_t pwrite(int fd, const void* buf, size_t n, off_t offset) {
  if (bypasses_cache(fd)) nanosleep(&kDelay, nullptr);
  return syscall(SYS_pwrite64, fd, buf, n, offset);
}

extern "C" int fsync(int fd) {
  return sync_slowly(SYS_fsync, fd);
}

extern "C" int fdatasync(int fd) {
  return sync_slowly(SYS_fdatasync, fd);
}
