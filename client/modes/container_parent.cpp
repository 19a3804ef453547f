#include "client/modes/container_parent.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>

#include "client/modes/session.h"
#include "common/base/limits.h"

namespace ringhold::client {

namespace {

constexpr int kExitOfSignal = 128;

// Returns true if the exit of this process would end its container. The result is false under systemd, which
// outlives its services, and expects the program to keep the process ID. sd_booted(3) documents the directory
// that is tested.
bool container_ends_with_this_process() {
  return ::getpid() == 1 || (::getppid() == 1 && ::access("/run/systemd/system", F_OK) != 0);
}

// Returns true if the program has received the signal too, so that it need not be forwarded. A terminal sends
// Ctrl-C and similar signals to the whole process group, but it sends a hangup only to the session's leader.
bool has_reached_program(const siginfo_t& signal) {
  return signal.si_code == SI_KERNEL && signal.si_signo != SIGHUP;
}

// Returns the program's exit code. Precondition: `signals` are blocked.
int forward_signals_until_exit(pid_t program, const sigset_t& signals) {
  while (true) {
    siginfo_t signal{};
    if (::sigwaitinfo(&signals, &signal) < 0) continue;
    if (signal.si_signo != SIGCHLD && !has_reached_program(signal)) ::kill(program, signal.si_signo);
    int status = 0;
    for (pid_t ended = 0; (ended = ::waitpid(-1, &status, WNOHANG)) > 0;) {
      if (ended == program) return WIFEXITED(status) ? WEXITSTATUS(status) : kExitOfSignal + WTERMSIG(status);
    }
  }
}

// Waits until the background process that runs the tunnel (the sidecar) has exited. The sidecar holds the
// only write end of this pipe. It has its own timeout, so the longer timeout here matters only if the sidecar
// hangs.
void wait_for_sidecar(int read_end) {
  pollfd polled{read_end, POLLIN, 0};
  const std::chrono::milliseconds timeout = 2 * limits::kTunnelDrainTimeout;
  (void)::poll(&polled, 1, static_cast<int>(timeout.count()));
}

int report_failed_start() {
  return report(Error{fmt::format("cannot start the tunnel: {}", std::strerror(errno))});
}

}  // namespace

std::optional<int> stay_as_parent_in_container() {
  if (!container_ends_with_this_process()) return std::nullopt;
  std::array<int, 2> pipe_ends{};
  if (::pipe2(pipe_ends.data(), O_CLOEXEC) != 0) return report_failed_start();
  // The kernel drops the signals that a container's first process neither catches nor blocks.
  sigset_t all;
  sigset_t mask_before;
  sigfillset(&all);
  ::pthread_sigmask(SIG_BLOCK, &all, &mask_before);
  // If SIGCHLD were ignored, the program's exit status would be discarded.
  const auto sigchld_before = std::signal(SIGCHLD, SIG_DFL);
  const pid_t child = ::fork();
  if (child < 0) return report_failed_start();
  if (child == 0) {
    // Kill the child if the parent is killed, because the parent cannot forward SIGKILL.
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::close(pipe_ends[0]);
    std::signal(SIGCHLD, sigchld_before);
    ::pthread_sigmask(SIG_SETMASK, &mask_before, nullptr);
    return std::nullopt;
  }
  ::close(pipe_ends[1]);
  const int code = forward_signals_until_exit(child, all);
  wait_for_sidecar(pipe_ends[0]);
  return code;
}

}  // namespace ringhold::client
