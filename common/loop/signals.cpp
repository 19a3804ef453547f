#include "common/loop/signals.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <utility>

#include "common/base/check.h"
#include "common/loop/process.h"

namespace ringhold {

namespace {

enum class ProcessPhase { kStarting, kRunning, kEnding };

// These are globals because signal handlers can reach nothing else. Each signal is queued as one byte in a
// pipe. If the pipe is full, further signals are dropped.
using SignalPipe = std::array<int, 2>;
SignalPipe stop_pipe = {-1, -1};
SignalPipe reload_pipe = {-1, -1};
std::atomic<ProcessPhase> process_phase = ProcessPhase::kStarting;
std::atomic<StopMeans> stop_meaning = StopMeans::kFailure;

int open_signal_pipe(SignalPipe& ends) {
  if (ends[0] < 0) INVARIANT(::pipe2(ends.data(), O_CLOEXEC | O_NONBLOCK) == 0);
  return ends[0];
}

void queue_signal(int signal) {
  const int interrupted_errno = errno;
  const auto byte = static_cast<unsigned char>(signal);
  (void)!::write((signal == SIGHUP ? reload_pipe : stop_pipe)[1], &byte, 1);
  errno = interrupted_errno;
}

[[noreturn]] void exit_as_interrupted() {
  constexpr std::string_view kLine = "interrupted by a signal\n";
  pollfd errors{STDERR_FILENO, POLLOUT, 0};
  if (::poll(&errors, 1, 0) == 1) (void)!::write(STDERR_FILENO, kLine.data(), kLine.size());
  std::_Exit(EXIT_FAILURE);
}

void on_stop_signal(int signal) {
  switch (process_phase.load()) {
    case ProcessPhase::kStarting:
      if (stop_meaning == StopMeans::kSuccess) std::_Exit(EXIT_SUCCESS);
      exit_as_interrupted();
    case ProcessPhase::kRunning:
      return queue_signal(signal);
    case ProcessPhase::kEnding:
      if (signal == SIGINT) exit_as_interrupted();
  }
}

void mask_signal(int how, int signal) {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, signal);
  pthread_sigmask(how, &signals, nullptr);
}

void install_handler(int signal, void (*handler)(int)) {
  struct sigaction action {};
  action.sa_handler = handler;
  action.sa_flags = SA_RESTART;
  sigfillset(&action.sa_mask);  // A nested handler would reverse the order of signals.
  sigaction(signal, &action, nullptr);
  mask_signal(SIG_UNBLOCK, signal);
}

}  // namespace

void catch_stop_signals(StopMeans meaning) {
  stop_meaning = meaning;
  ignore_write_signals();
  for (const int signal : {SIGTERM, SIGINT}) install_handler(signal, on_stop_signal);
}

bool has_any_option(int argc, const char* const* argv, std::initializer_list<std::string_view> names) {
  return std::any_of(argv, argv + argc, [names](std::string_view word) {
    return std::find(names.begin(), names.end(), word.substr(0, word.find('='))) != names.end();
  });
}

void block_stop_signals() {
  for (const int signal : {SIGTERM, SIGINT}) mask_signal(SIG_BLOCK, signal);
}

int queue_stop_signals() {
  const int descriptor = open_signal_pipe(stop_pipe);
  process_phase = ProcessPhase::kRunning;
  catch_stop_signals(stop_meaning);
  return descriptor;
}

int queue_reload_signal() {
  const int descriptor = open_signal_pipe(reload_pipe);
  install_handler(SIGHUP, queue_signal);
  return descriptor;
}

struct SignalWatch::Handle {
  int descriptor;
  std::function<void(int)> callback;
  uv_poll_t uv{};
};

SignalWatch::SignalWatch(Loop& loop, Kind kind, std::function<void(int signal)> callback)
    : kind_(kind),
      handle_(new Handle{kind == Kind::kStop ? queue_stop_signals() : queue_reload_signal(),
                         std::move(callback)}) {
  handle_->uv.data = handle_;
  INVARIANT(uv_poll_init(loop.uv(), &handle_->uv, handle_->descriptor) == 0);
  const auto arrived = [](uv_poll_t* uv, int /*status*/, int /*events*/) {
    const auto* self = static_cast<Handle*>(uv->data);
    const CallbackScope scope(Loop::of(uv->loop));
    unsigned char signal = 0;
    if (::read(self->descriptor, &signal, 1) == 1) self->callback(signal);
  };
  INVARIANT(uv_poll_start(&handle_->uv, UV_READABLE, arrived) == 0);
}

SignalWatch::~SignalWatch() {
  if (kind_ == Kind::kStop) process_phase = ProcessPhase::kEnding;
  uv_close(reinterpret_cast<uv_handle_t*>(&handle_->uv),
           [](uv_handle_t* uv) { delete static_cast<Handle*>(uv->data); });
}

}  // namespace ringhold
