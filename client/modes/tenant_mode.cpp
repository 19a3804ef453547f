#include "client/modes/tenant_mode.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "client/modes/transfer_mode.h"
#include "client/text/subcommand_help.h"
#include "common/base/shell_word.h"
#include "common/base/text.h"
#include "common/tenants/tenants.h"

namespace ringhold::client {

namespace {

// Converts options to the settings of a tenant. Both "--memory 2gb" and "--memory=2gb" become "memory=2gb".
Result<std::vector<std::string>> tenant_settings_of(std::span<const std::string> options) {
  std::vector<std::string> settings;
  for (std::size_t at = 0; at < options.size(); ++at) {
    std::string& setting = settings.emplace_back(options[at].substr(options[at].starts_with("--") ? 2 : 0));
    if (setting.find('=') == std::string::npos) setting += "=" + (++at < options.size() ? options[at] : "");
  }
  const Result<void> good =
      TenantSettings().apply(std::vector<std::string_view>(settings.begin(), settings.end()));
  if (!good) return good.error();
  return settings;
}

// Returns true if a line of ACL LIST contains the rule.
bool has_rule(const std::string& line, const std::string& rule) {
  return line.find(" " + rule + " ") != std::string::npos;
}

// Returns example command lines for the tenant's application. They name the tenant's own certificate, which is never
// logged in as `default`. They have no password, because every user of a machine can read its command lines.
std::string tenant_examples(const std::string& name, bool needs_password, const ClientOptions& options) {
  const std::string stem = (std::filesystem::path(options.ca_file).parent_path() / name).string();
  const std::string words = fmt::format(
      "-u {}{}{} --cacert {} --cert {} --key {}", shell_word("rediss://" + options.address.text()),
      options.server_name.empty() ? "" : " --sni " + shell_word(options.server_name),
      needs_password ? " --user " + name : "", shell_word(options.ca_file), shell_word(stem + ".crt"),
      shell_word(stem + ".key"));
  return fmt::format(
      "A client also needs the CA, and a certificate unless --client-auth is optional. Give it only the\n"
      "tenant's own, which `make-certs --user {0}` makes. {1}\n"
      "  redis-cli {2}\n"
      "A program that knows only REDIS_URL gets all this from a tunnel:\n"
      "  {3} {2} tunnel -- COMMAND\n",
      name,
      needs_password
          ? "Put the password into REDISCLI_AUTH for\nredis-cli, and into RINGHOLD_PASSWORD for the tunnel:"
          : "That certificate logs in without the password:",
      words, shell_word(program_invocation_name));
}

// Implements the `ringhold tenant` subcommands. Each public method returns the text to print.
class TenantCommands {
 public:
  TenantCommands(Connection& connection, std::string name, std::vector<std::string> settings)
      : connection_(connection), name_(std::move(name)), settings_(std::move(settings)) {}

  Result<std::string> list() { return lines_of("TENANTS", ""); }

  Result<std::string> set() {
    const Result<std::string> line = own_line();
    const Result<std::string> removed = line ? removed_line() : line;
    if (removed && line->empty() && removed->empty()) return missing();
    return removed ? define() : removed;
  }

  Result<std::string> add(const ClientOptions& options) {
    const Result<std::string> user = lines_of("LIST", "user " + name_ + " ");
    const Result<std::string> fallback = user ? lines_of("LIST", "user default ") : user;
    if (!fallback) return fallback.error();
    if (has_rule(*user, "tenant=" + name_))
      return Error{fmt::format("tenant '{0}' exists; to change it, say `ringhold tenant set {0}`", name_)};
    if (!user->empty()) return Error{fmt::format("there is a user '{}' already: choose another name", name_)};
    const Result<std::string> removed = removed_line();
    if (!removed) return removed.error();
    if (!removed->empty()) {
      return Error{
          fmt::format("the keys of an earlier tenant '{0}' are still there. First delete them with `ringhold "
                      "tenant drop {0}`, or "
                      "give them to the new user with `ringhold tenant set {0}`",
                      name_)};
    }
    const bool is_open = fallback->empty() || (has_rule(*fallback, "on") && has_rule(*fallback, "nopass"));

    const Result<std::string> line = define();
    const Result<ReplyValue> password = line ? acl({"GENPASS", "128"}) : line.error();
    const Result<ReplyValue> made =
        password ? acl({"SETUSER", name_, "on", ">" + password->text, "tenant=" + name_,
                        is_open ? "nocert" : "cert", "~*", "&*", "+@all"})
                 : password;
    if (!made) return made.error();
    const std::string url = fmt::format("rediss://{}:{}@{}", name_, password->text, options.address.text());
    return fmt::format("{}\nuser      {}\npassword  {}  (shown only now)\nurl       {}\n\n{}", *line, name_,
                       password->text, url, tenant_examples(name_, is_open, options));
  }

  Result<std::string> remove() {
    return end_with(
        "DELTENANT",
        fmt::format("removed tenant '{0}' and its users; its keys stay until `ringhold tenant drop {0}`\n",
                    name_));
  }
  Result<std::string> drop(bool forgets) {
    const std::string way_back = fmt::format(
        "durable shards keep them for --keep-flushed: `ringhold undo-flush --tenant {}` brings them back, or "
        "with --forget gives them up\n",
        name_);
    return end_with("DROPTENANT",
                    fmt::format("deleted the keys of tenant '{}'\n{}", name_, forgets ? "" : way_back));
  }

 private:
  Result<ReplyValue> acl(std::vector<std::string> words) {
    words.insert(words.begin(), "ACL");
    Result<ReplyValue> reply = connection_.call(words);
    if (reply && reply->is_error()) return Error{reply->text};
    return reply;
  }

  Result<std::string> lines_of(const char* subcommand, const std::string& beginning) {
    const Result<ReplyValue> reply = acl({subcommand});
    if (!reply) return reply.error();
    std::string text;
    for (const ReplyValue& line : reply->elements) {
      if (line.text.starts_with(beginning)) text += line.text + "\n";
    }
    return text;
  }

  Result<std::string> own_line() { return lines_of("TENANTS", "tenant " + name_ + " "); }
  Result<std::string> removed_line() { return lines_of("TENANTS", "# removed: tenant " + name_ + " "); }
  Error missing() const { return {fmt::format("there is no tenant '{}'", name_)}; }

  Result<std::string> define() {
    std::vector<std::string> words = {"TENANT", name_};
    words.insert(words.end(), settings_.begin(), settings_.end());
    const Result<ReplyValue> made = acl(words);
    return made ? own_line() : made.error();
  }

  Result<std::string> end_with(const char* subcommand, const std::string& text) {
    const Result<ReplyValue> count = acl({subcommand, name_});
    if (!count) return count.error();
    if (count->integer == 0) return missing();
    return text;
  }

  Connection& connection_;
  std::string name_;
  std::vector<std::string> settings_;
};

}  // namespace

int run_tenant(const Session& session, const ClientOptions& options) {
  std::vector<std::string> words = options.command;
  const std::string verb = words.size() > 1 ? to_lower(words[1]) : "";
  const bool forgets = verb == "drop" && std::erase(words, "--forget") > 0;
  const std::string name = words.size() > 2 ? words[2] : "";
  const bool fits = verb == "list" ? words.size() == 2
                    : verb == "add" || verb == "set"
                        ? words.size() >= 3
                        : (verb == "remove" || verb == "drop") && words.size() == 3;
  if (!fits || name.starts_with('-')) {
    fmt::print(stderr, "{}", subcommand_help("tenant", verb));
    return kExitUsage;
  }
  auto settings = tenant_settings_of(std::span(words).subspan(std::min<std::size_t>(3, words.size())));
  if (!settings) {
    report(settings.error());
    return kExitUsage;
  }
  const auto connection = session.connect();
  if (!connection) return report(connection.error());
  TenantCommands tenant(**connection, name, std::move(*settings));
  const Result<std::string> text = verb == "add"      ? tenant.add(options)
                                   : verb == "set"    ? tenant.set()
                                   : verb == "remove" ? tenant.remove()
                                   : verb == "drop"   ? tenant.drop(forgets)
                                                      : tenant.list();
  if (!text) return report(session, text.error());
  fmt::print("{}", *text);
  if (!forgets) return kExitOk;
  static_cast<void>(std::fflush(stdout));
  ClientOptions forget = options;
  forget.command = {"undo-flush", "--tenant", name, "--flush", "all", "--forget", "--yes"};
  return run_transfer(forget, session.connection.credentials);
}

}  // namespace ringhold::client
