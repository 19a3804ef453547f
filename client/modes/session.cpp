#include "client/modes/session.h"

#include <fmt/format.h>

#include <filesystem>

#include "client/modes/interrupt.h"
#include "common/base/shell_word.h"
#include "common/base/standard_streams.h"

namespace ringhold::client {

Session with_interrupt(Session session) {
  session.connection.interrupt = &interrupted();
  return session;
}

int report(const Error& why) {
  write_stderr(fmt::format("ringhold: {}\n", why.message));
  return kExitFailed;
}

std::string access_advice(const Session& session, std::string_view error) {
  const auto says = [error](std::string_view text) { return error.find(text) != std::string_view::npos; };
  const auto options_for = [&session](std::string_view name) {
    const std::string stem = (std::filesystem::path(session.certs_folder) / name).string();
    return fmt::format("--cert {} --key {}", shell_word(stem + ".crt"), shell_word(stem + ".key"));
  };
  if (says("needs the role admin; this connection"))
    return fmt::format("start ringhold with {}", options_for("admin"));
  if (says("NOAUTH Authentication required"))
    return fmt::format("start ringhold with --user NAME, or with {}", options_for("admin"));
  if (says("the peer requires a certificate"))
    return fmt::format("start ringhold with {}", options_for("client"));
  return "";
}

std::string without_server_advice(std::string_view error) {
  return std::string(error.substr(0, error.find(". Connect with admin.crt and admin.key")));
}

int report(const Session& session, const Error& why) {
  const std::string advice = access_advice(session, why.message);
  if (advice.empty()) return report(why);
  std::string message = without_server_advice(why.message);
  if (message.ends_with('.')) message.pop_back();
  return report(Error{fmt::format("{}; {}", message, advice)});
}

}  // namespace ringhold::client
