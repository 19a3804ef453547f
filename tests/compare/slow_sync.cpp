// A library for LD_PRELOAD that makes each fsync() and fdatasync() take 2 ms longer, as on a cloud's disk.

#include <sys/syscall.h>
#include <unistd.h>

#include <ctime>

namespace {

constexpr timespec kDelay{.tv_sec = 0, .tv_nsec = 2'000'000};

int sync_slowly(long call, int descriptor) {
  nanosleep(&kDelay, nullptr);
  return static_cast<int>(syscall(call, descriptor));
}

}  // namespace

extern "C" int fsync(int fd) {
  return sync_slowly(SYS_fsync, fd);
}

extern "C" int fdatasync(int fd) {
  return sync_slowly(SYS_fdatasync, fd);
}
