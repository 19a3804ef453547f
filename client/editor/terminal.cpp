#include "client/editor/terminal.h"

#include <poll.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <iterator>

#include "common/base/check.h"

namespace ringhold::client {

namespace {

// The state that a signal handler needs to restore the terminal. It is modified only before the handler is
// installed, or while the signals are blocked.
struct SavedTerminalState {
  termios found{};
  bool valid = false;
  Terminal::Mode mode = Terminal::Mode::kLines;
  // The escape sequences of all nested Terminal objects, with the innermost object's sequence last.
  char reset_sequence[128] = {};
  std::size_t reset_bytes = 0;
  int depth = 0;
};
SavedTerminalState g_saved_state;

void restore_terminal() {
  if (!g_saved_state.valid) return;
  (void)!::write(STDOUT_FILENO, g_saved_state.reset_sequence, g_saved_state.reset_bytes);
  tcsetattr(STDIN_FILENO, TCSANOW, &g_saved_state.found);
}

void handle(int signal, void (*handler)(int)) {
  struct sigaction action {};
  action.sa_handler = handler;
  sigaction(signal, &action, nullptr);
}

void on_end(int signal) {
  restore_terminal();
  handle(signal, SIG_DFL);
  raise(signal);
}

void on_resize(int /*signal*/) {}  // The handler exists only to interrupt a wait.

// Blocks the signals that on_end() handles, for the lifetime of the object.
class ScopedSignalBlock {
 public:
  ScopedSignalBlock() {
    sigset_t held;
    sigemptyset(&held);
    for (const int signal : {SIGTERM, SIGHUP, SIGQUIT}) sigaddset(&held, signal);
    sigprocmask(SIG_BLOCK, &held, &previous_mode_);
  }
  ~ScopedSignalBlock() { sigprocmask(SIG_SETMASK, &previous_mode_, nullptr); }
  ScopedSignalBlock(const ScopedSignalBlock&) = delete;
  ScopedSignalBlock& operator=(const ScopedSignalBlock&) = delete;

 private:
  sigset_t previous_mode_{};
};

}  // namespace

bool Terminal::can_edit() {
  const char* kind = std::getenv("TERM");
  return kind != nullptr && *kind != '\0' && std::strcmp(kind, "dumb") != 0;
}

ScreenSize Terminal::size() {
  winsize size{};
  if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0 || size.ws_row == 0) return {};
  return {.columns = size.ws_col, .rows = size.ws_row};
}

Terminal::Terminal() : previous_mode_(g_saved_state.mode) {
  if (g_saved_state.depth++ > 0) return;
  g_saved_state.valid = tcgetattr(STDIN_FILENO, &g_saved_state.found) == 0;
  for (const int signal : {SIGTERM, SIGHUP, SIGQUIT}) handle(signal, &on_end);
  handle(SIGWINCH, &on_resize);
}

Terminal::~Terminal() {
  set_reset_sequence({});
  set(previous_mode_);
  if (--g_saved_state.depth == 0) g_saved_state.valid = false;
}

void Terminal::set(Mode mode) {
  g_saved_state.mode = mode;
  if (!g_saved_state.valid) return;
  termios now = g_saved_state.found;
  if (mode != Mode::kLines) {
    now.c_iflag &= ~static_cast<tcflag_t>(BRKINT | ICRNL | INLCR | IGNCR | INPCK | ISTRIP | IXON);
    now.c_lflag &= ~static_cast<tcflag_t>(ECHO | ICANON | IEXTEN);
    now.c_lflag |= ISIG;
    now.c_cc[VMIN] = 1;
    now.c_cc[VTIME] = 0;
  }
  if (mode == Mode::kKeys) now.c_lflag &= ~static_cast<tcflag_t>(ISIG);
  tcsetattr(STDIN_FILENO, TCSADRAIN, &now);
}

// If this object already has a reset sequence, the old sequence is written to the terminal before it is
// replaced.
void Terminal::set_reset_sequence(std::string_view bytes) {
  const ScopedSignalBlock held;
  char* const own = g_saved_state.reset_sequence + g_saved_state.reset_bytes - reset_bytes_;
  if (reset_bytes_ > 0) (void)!::write(STDOUT_FILENO, own, reset_bytes_);
  const auto room = static_cast<std::size_t>(std::end(g_saved_state.reset_sequence) - own);
  INVARIANT(bytes.size() <= room);
  bytes.copy(own, bytes.size());
  g_saved_state.reset_bytes += bytes.size() - reset_bytes_;
  reset_bytes_ = bytes.size();
}

void Terminal::suspend() {
  const Mode mode = g_saved_state.mode;
  restore_terminal();
  raise(SIGTSTP);
  set(mode);
}

Terminal::Event Terminal::wait(std::chrono::milliseconds timeout) {
  pollfd descriptor{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
  const int ready = ::poll(&descriptor, 1, static_cast<int>(timeout.count()));
  if (ready < 0) return errno == EINTR ? Event::kInterrupted : Event::kEnd;
  return ready == 0 ? Event::kTimeout : Event::kInput;
}

Terminal::Event Terminal::read(std::string& bytes) {
  char buffer[4096];
  const ssize_t got = ::read(STDIN_FILENO, buffer, sizeof(buffer));
  if (got < 0) return errno == EINTR ? Event::kInterrupted : Event::kEnd;
  if (got == 0) return Event::kEnd;
  bytes.append(buffer, static_cast<std::size_t>(got));
  return Event::kInput;
}

void Terminal::drop_pasted_input() {
  std::string bytes;
  while (wait(kPastePauseMax) == Event::kInput && read(bytes) == Event::kInput) bytes.clear();
  tcflush(STDIN_FILENO, TCIFLUSH);
}

bool Terminal::write(std::string_view bytes, const std::atomic<bool>* stop) {
  while (!bytes.empty()) {
    if (stop != nullptr && stop->load()) return false;
    const ssize_t sent = ::write(STDOUT_FILENO, bytes.data(), bytes.size());
    if (sent >= 0) {
      bytes.remove_prefix(static_cast<std::size_t>(sent));
    } else if (errno == EAGAIN) {
      // Another program that shares the terminal has made it non-blocking.
      pollfd descriptor{.fd = STDOUT_FILENO, .events = POLLOUT, .revents = 0};
      (void)::poll(&descriptor, 1, 100);
    } else if (errno != EINTR) {
      return false;
    }
  }
  return true;
}

}  // namespace ringhold::client
