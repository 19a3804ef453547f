#include "client/modes/transfer_mode.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <vector>

#include "client/modes/session.h"
#include "client/modes/settings.h"
#include "client/text/environment.h"
#include "common/loop/descriptor.h"
#include "common/loop/signals.h"

namespace ringhold::client {

namespace {

constexpr const char* kTransferProgram = "ringhold-transfer";

// Waits until ringhold-transfer has been built. The script cluster/up builds it in the background, and holds
// a lock on the build's log until the build ends.
void wait_for_build(const std::string& log_path) {
  const Descriptor file(open(log_path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0 || flock(file.get(), LOCK_SH | LOCK_NB) == 0 || errno != EWOULDBLOCK) return;
  fmt::print(stderr, "waiting until {} is built; its progress is in {}\n", kTransferProgram, log_path);
  flock(file.get(), LOCK_SH);
}

// Replaces this process with ringhold-transfer. The program next to the client is preferred to one on the
// PATH, because it is from the same release.
int exec_transfer(std::vector<std::string> words) {
  const std::filesystem::path folder = std::filesystem::path(this_program()).parent_path();
  const std::string beside = (folder / kTransferProgram).string();
  const std::string build_log = beside + ".building";
  wait_for_build(build_log);
  const bool is_beside = access(beside.c_str(), F_OK) == 0;
  if (!is_beside && access(build_log.c_str(), F_OK) == 0) {
    return report(Error{fmt::format("the build of {} did not finish; see {}, and run cluster/up --build-only",
                                    kTransferProgram, build_log)});
  }
  std::string program = is_beside ? beside : kTransferProgram;
  std::vector<char*> arguments = {program.data()};
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  block_stop_signals();
  execvp(program.c_str(), arguments.data());
  const int error = errno;
  if (is_beside || error != ENOENT)
    return report(Error{fmt::format("cannot start {}: {}", program, std::strerror(error))});
  return report(Error{
      fmt::format("'{}' needs the program {}, which is neither in {} nor on the PATH; install the package "
                  "ringhold-tools, or build that target",
                  words.front(), kTransferProgram, folder.string())});
}

}  // namespace

int run_transfer(const ClientOptions& options, const std::optional<Credentials>& credentials) {
  std::vector<std::string> words = {options.command.front(), "--addr", options.address.text(), "--ca",
                                    options.ca_file,         "--cert", options.cert_file,      "--key",
                                    options.key_file};
  if (!options.user.empty()) words.insert(words.end(), {"--user", options.user});
  if (options.json) words.emplace_back("--json");
  words.insert(words.end(), options.command.begin() + 1, options.command.end());
  if (credentials) {
    setenv(kPasswordVariable, credentials->password.c_str(), /*replace=*/1);
  } else {
    unsetenv(kPasswordVariable);
  }
  return exec_transfer(std::move(words));
}

int run_transfer_help(const std::vector<std::string>& command) {
  return exec_transfer(
      {command.front(), std::ranges::count(command, "--help-all") > 0 ? "--help-all" : "--help"});
}

}  // namespace ringhold::client
