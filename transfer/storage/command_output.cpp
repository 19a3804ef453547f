#include "transfer/storage/command_output.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <optional>
#include <vector>

namespace ringhold::transfer {

namespace {

constexpr auto kChildPollInterval = std::chrono::milliseconds(10);

class ChildProcess {
 public:
  ChildProcess() = default;
  ~ChildProcess() {
    if (output_ >= 0) ::close(output_);
    if (pid_ == 0) return;
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
  }
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;

  // Starts the process. Returns 0 on success, and otherwise an errno value.
  int start(std::string command) {
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) return errno;
    output_ = ends[0];
    ::fcntl(output_, F_SETFL, O_NONBLOCK);
    std::vector<char*> variables;
    for (char** variable = environ; *variable != nullptr; ++variable) {
      if (!std::string_view(*variable).starts_with("RINGHOLD_")) variables.push_back(*variable);
    }
    variables.push_back(nullptr);
    std::string shell = "/bin/sh";
    std::string option = "-c";
    const std::array<char*, 4> words = {shell.data(), option.data(), command.data(), nullptr};
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
    posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    const int code = posix_spawn(&pid_, shell.c_str(), &actions, nullptr, words.data(), variables.data());
    posix_spawn_file_actions_destroy(&actions);
    ::close(ends[1]);
    if (code != 0) pid_ = 0;
    return code;
  }

  // Returns the status from waitpid(), or nullopt while the process is running.
  std::optional<int> take_status() {
    int status = 0;
    if (::waitpid(pid_, &status, WNOHANG) == 0) return std::nullopt;
    pid_ = 0;
    return status;
  }

  // Appends the available output to `text`, and stops once `text` exceeds `bytes_max`.
  void read(std::string& text, std::size_t bytes_max) const {
    std::array<char, 4096> bytes{};
    while (text.size() <= bytes_max) {
      const ssize_t size = ::read(output_, bytes.data(), bytes.size());
      if (size <= 0) return;
      text.append(bytes.data(), static_cast<std::size_t>(size));
    }
  }

 private:
  pid_t pid_ = 0;
  int output_ = -1;
};

}  // namespace

Result<std::string> output_of_command(Tasks& tasks, const std::string& command, std::size_t bytes_max,
                                      std::chrono::seconds time_max) {
  ChildProcess child;
  if (const int code = child.start(command); code != 0)
    return Error{fmt::format("cannot be started: {}", std::strerror(code))};
  std::string text;
  for (const MonoTime until = tasks.now() + time_max; tasks.now() < until; tasks.sleep(kChildPollInterval)) {
    const std::optional<int> status = child.take_status();
    child.read(text, bytes_max);
    if (text.size() > bytes_max) return Error{fmt::format("has printed more than {} bytes", bytes_max)};
    if (!status) continue;
    if (*status == 0) return text;
    const int code = *status;
    return Error{WIFEXITED(code) ? fmt::format("has ended with status {}", WEXITSTATUS(code)) : "was killed"};
  }
  return Error{fmt::format("has not ended within {} s", time_max.count())};
}

}  // namespace ringhold::transfer
