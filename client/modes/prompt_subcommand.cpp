#include "client/modes/prompt_subcommand.h"

#include <fmt/format.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "client/modes/interrupt.h"
#include "client/text/environment.h"
#include "common/base/text.h"
#include "common/command/command_table.h"

namespace ringhold::client {

namespace {

// Returns true for the server's CLUSTER PLAN, BALANCE or APPLY. These take a file's content, whereas the
// subcommands take its name.
bool has_inline_topology(const std::vector<std::string>& words) {
  return words.size() == 3 &&
         (equals_ignore_case(words[1], "plan") || equals_ignore_case(words[1], "apply") ||
          equals_ignore_case(words[1], "balance")) &&
         (words[2] == "-" || words[2].find_first_of("{[") != std::string::npos);
}

// Returns the command line of the child process. The child reads no configuration file, because that could
// undo the effect of `connect` or AUTH.
std::vector<std::string> child_words(const TypedSubcommand& typed, const Session& session,
                                     const ClientOptions& options) {
  std::vector<std::string> words = {
      "ringhold", "--config",     "/dev/null", "--addr", session.connection.address.text(),
      "--ca",     options.ca_file};
  if (options.names_certificate)
    words.insert(words.end(), {"--cert", options.cert_file, "--key", options.key_file});
  if (session.connection.credentials)
    words.insert(words.end(), {"--user", session.connection.credentials->user});
  const SubcommandKind kind = typed.subcommand->kind;
  if (options.json && kind != SubcommandKind::kTenant && kind != SubcommandKind::kDashboard)
    words.emplace_back("--json");
  if (kind != SubcommandKind::kTransfer) {
    const std::string& server_name = session.connection.server_name;
    if (!server_name.empty()) words.insert(words.end(), {"--sni", server_name});
    words.insert(words.end(), {"--timeout", fmt::format("{}ms", options.timeout.count())});
    if (kind != SubcommandKind::kDashboard)
      words.insert(words.end(), {"--color", session.output.style.colours ? "always" : "never"});
  }
  // Expand "~/" here, because no shell is involved.
  const std::string home = environment("HOME");
  for (const std::string& word : typed.words)
    words.push_back(word.starts_with("~/") && !home.empty() ? home + word.substr(1) : word);
  return words;
}

// The password is passed in the environment, because every user of the machine can read a command line.
std::vector<std::string> child_environment(const Session& session) {
  const std::string password = fmt::format("{}=", kPasswordVariable);
  std::vector<std::string> variables;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    if (!std::string_view(*variable).starts_with(password)) variables.emplace_back(*variable);
  }
  if (session.connection.credentials)
    variables.push_back(password + session.connection.credentials->password);
  return variables;
}

std::vector<char*> as_c_list(std::vector<std::string>& strings) {
  std::vector<char*> list;
  list.reserve(strings.size() + 1);
  for (std::string& string : strings) list.push_back(string.data());
  list.push_back(nullptr);
  return list;
}

}  // namespace

std::optional<TypedSubcommand> find_typed_subcommand(std::vector<std::string> words) {
  if (words.size() > 1 && words[0] == "ringhold") words.erase(words.begin());
  // Upper-case RESTORE remains the Redis command.
  if (find_row(words[0]) == nullptr) words[0] = to_lower(words[0]);
  const Subcommand* found = find_subcommand(words);
  if (found == nullptr || (found->kind == SubcommandKind::kCluster && has_inline_topology(words)))
    return std::nullopt;
  return TypedSubcommand{found, std::move(words)};
}

Result<bool> run_as_child(const TypedSubcommand& typed, const Session& session,
                          const ClientOptions& options) {
  std::vector<std::string> words = child_words(typed, session, options);
  std::vector<std::string> variables = child_environment(session);
  pid_t child = 0;
  // This path leads to the running program even after an upgrade has replaced its file.
  const int error = posix_spawn(&child, "/proc/self/exe", nullptr, nullptr, as_c_list(words).data(),
                                as_c_list(variables).data());
  if (error != 0)
    return Error{fmt::format("cannot start {}: {}", typed.subcommand->name, std::strerror(error))};
  // Ctrl-C also reaches the child, which decides when to exit.
  int status = 0;
  while (waitpid(child, &status, 0) < 0 && errno == EINTR) continue;
  if (WIFSIGNALED(status)) end_line_of_interrupt();
  return WIFEXITED(status) && WEXITSTATUS(status) == kExitOk;
}

}  // namespace ringhold::client
