#include "common/base/standard_streams.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "common/base/limits.h"
#include "common/base/log.h"

namespace ringhold {

namespace {

// The size of an output queue. It holds a few thousand lines, which is enough to cover the restart of a log
// collector. The writer thread may hold the same amount again while it writes.
constexpr std::size_t kQueuedOutputBytesMax = limits::kMiB;
// How long the process waits at exit for its queued output to be read. A working reader needs far less time,
// and a stuck reader must not keep the process from exiting.
constexpr std::chrono::seconds kOutputFlushTimeout{1};
// The stack size of the writer thread. It is small, because the full size counts towards `ulimit -d`.
constexpr std::size_t kOutputStackBytes = 256 * limits::kKiB;

bool write_and_wait(int descriptor, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(descriptor, text.data(), text.size());
    if (written >= 0) {
      text.remove_prefix(static_cast<std::size_t>(written));
    } else if (errno == EAGAIN) {
      pollfd polled{descriptor, POLLOUT, 0};
      (void)::poll(&polled, 1, -1);
    } else if (errno != EINTR) {
      return false;
    }
  }
  return true;
}

class OutputQueue {
 public:
  explicit OutputQueue(int descriptor) : descriptor_(descriptor) {
    queued_text_.reserve(kQueuedOutputBytesMax);
    text_being_written_.reserve(kQueuedOutputBytesMax);
  }

  // Returns null if the thread cannot be started. The queue is never destroyed, because its thread may be
  // stuck in a write.
  static OutputQueue* start(int descriptor) {
    auto queue = std::make_unique<OutputQueue>(descriptor);
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, kOutputStackBytes);
    pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
    pthread_t thread{};
    const int error = pthread_create(&thread, &attributes, &OutputQueue::run, queue.get());
    pthread_attr_destroy(&attributes);
    return error == 0 ? queue.release() : nullptr;
  }

  bool add(std::string_view text) {
    const std::scoped_lock lock(mutex_);
    if (queued_text_.size() + text.size() > kQueuedOutputBytesMax) {
      ++dropped_lines_;
      return false;
    }
    queued_text_ += text;
    changed_.notify_all();
    return true;
  }

  void flush() {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, kOutputFlushTimeout,
                      [this] { return queued_text_.empty() && text_being_written_.empty(); });
  }

 private:
  static void* run(void* queue) {
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, nullptr);
    while (true) static_cast<OutputQueue*>(queue)->write_next();
  }

  void write_next() {
    std::unique_lock lock(mutex_);
    text_being_written_.clear();
    changed_.notify_all();
    changed_.wait(lock, [this] { return !queued_text_.empty(); });
    queued_text_.swap(text_being_written_);
    const std::uint64_t dropped = std::exchange(dropped_lines_, 0);
    lock.unlock();
    if (dropped > 0) log::error("{} lines of this log were dropped, because it was not being read", dropped);
    // One write for each line, so that processes which share a pipe do not tear each other's lines.
    for (std::string_view rest = text_being_written_; !rest.empty();) {
      const std::size_t bytes = std::min(rest.find('\n'), rest.size() - 1) + 1;
      write_and_wait(descriptor_, rest.substr(0, bytes));
      rest.remove_prefix(bytes);
    }
  }

  const int descriptor_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::string queued_text_;
  std::string text_being_written_;  // Only the writer thread modifies this buffer.
  std::uint64_t dropped_lines_ = 0;
};

OutputQueue* stdout_queue = nullptr;
OutputQueue* stderr_queue = nullptr;

}  // namespace

void open_standard_streams() {
  for (const int descriptor : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (::fcntl(descriptor, F_GETFD) >= 0) continue;
    // open() returns the lowest free descriptor, which is that of the closed stream. Fall back to "/",
    // because a chroot may have no /dev/null.
    if (::open("/dev/null", O_RDWR) < 0 && ::open("/", O_PATH) < 0) std::_Exit(EXIT_FAILURE);
  }
}

void queue_standard_streams() {
  struct stat output {};
  struct stat errors {};
  if (::fstat(STDOUT_FILENO, &output) != 0 || ::fstat(STDERR_FILENO, &errors) != 0) return;
  if (!S_ISREG(errors.st_mode)) stderr_queue = OutputQueue::start(STDERR_FILENO);
  if (output.st_dev == errors.st_dev && output.st_ino == errors.st_ino) {
    stdout_queue = stderr_queue;  // Sharing one queue keeps the lines of both streams in order.
  } else if (!S_ISREG(output.st_mode)) {
    stdout_queue = OutputQueue::start(STDOUT_FILENO);
  }
  (void)std::atexit(flush_standard_streams);
}

bool write_stdout(std::string_view text) {
  return stdout_queue != nullptr ? stdout_queue->add(text) : write_and_wait(STDOUT_FILENO, text);
}

bool write_stderr(std::string_view text) {
  return stderr_queue != nullptr ? stderr_queue->add(text) : write_and_wait(STDERR_FILENO, text);
}

void flush_standard_streams() {
  if (stderr_queue != nullptr) stderr_queue->flush();
  if (stdout_queue != nullptr && stdout_queue != stderr_queue) stdout_queue->flush();
}

}  // namespace ringhold
