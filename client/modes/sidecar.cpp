#include "client/modes/sidecar.h"

#include <fmt/format.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>

#include "client/modes/session.h"
#include "common/base/standard_streams.h"
#include "common/loop/descriptor.h"

namespace ringhold::client {

namespace {

constexpr int kExitCannotRun = 126;
constexpr int kExitNotFound = 127;

int report_system_error(const std::string& what, int error) {
  return report(Error{fmt::format("{}: {}", what, std::strerror(error))});
}

// Forks again, and returns only in the grandchild. That process ignores stop signals, because a service
// manager signals all processes of a service, and the program still needs the sidecar while it shuts down.
void detach_sidecar() {
  ::setsid();
  for (const int number : {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2}) std::signal(number, SIG_IGN);
  ::close(STDIN_FILENO);
  ::close(STDOUT_FILENO);
  open_standard_streams();
  const pid_t sidecar = ::fork();
  if (sidecar != 0) std::_Exit(sidecar < 0 ? errno : 0);
}

// Returns the errno of the child's fork(), or 0 on success.
int wait_until_detached(pid_t child) {
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) continue;
  return WIFEXITED(status) ? WEXITSTATUS(status) : EINTR;
}

int exec_program(std::vector<std::string>& program) {
  std::vector<char*> arguments(program.size() + 1);
  for (std::size_t i = 0; i < program.size(); ++i) arguments[i] = program[i].data();
  ::execvp(program.front().c_str(), arguments.data());
  const int error = errno;
  report_system_error("cannot start " + program.front(), error);
  return error == ENOENT ? kExitNotFound : kExitCannotRun;
}

}  // namespace

int exec_with_sidecar(std::vector<std::string> program, const std::function<void(int program_exit)>& serve) {
  const Descriptor program_exit(static_cast<int>(::syscall(SYS_pidfd_open, ::getpid(), 0)));
  if (const int error = errno; program_exit.get() < 0)
    return report_system_error("a tunnel for a COMMAND needs pidfd_open (Linux 5.3); try tunnel --socket",
                               error);
  const pid_t child = ::fork();
  if (child == 0) {
    detach_sidecar();
    serve(program_exit.get());
    return kExitOk;
  }
  const int error = child < 0 ? errno : wait_until_detached(child);
  return error == 0 ? exec_program(program) : report_system_error("cannot start the tunnel", error);
}

}  // namespace ringhold::client
