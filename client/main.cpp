// ringhold: the command-line client.
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <string>
#include <vector>

#include "client/modes/batch_mode.h"
#include "client/modes/bigkeys_mode.h"
#include "client/modes/cluster_mode.h"
#include "client/modes/command_words.h"
#include "client/modes/eval_mode.h"
#include "client/modes/events_mode.h"
#include "client/modes/hotkeys_mode.h"
#include "client/modes/interactive_mode.h"
#include "client/modes/latency_mode.h"
#include "client/modes/options.h"
#include "client/modes/pipe_mode.h"
#include "client/modes/revoke_mode.h"
#include "client/modes/scan_mode.h"
#include "client/modes/session.h"
#include "client/modes/stat_mode.h"
#include "client/modes/status_mode.h"
#include "client/modes/tenant_mode.h"
#include "client/modes/transfer_mode.h"
#include "client/modes/tunnel_mode.h"
#include "client/modes/whole_input.h"
#include "client/text/subcommand_help.h"
#include "common/base/standard_streams.h"
#include "common/cli/password.h"
#include "common/loop/signals.h"

namespace ringhold::client {
namespace {

OutputFormat choose_format(const ClientOptions& options) {
  if (options.json) return OutputFormat::kJson;
  if (options.csv) return OutputFormat::kCsv;
  const bool raw = options.raw || isatty(STDOUT_FILENO) != 1;
  return raw && !options.no_raw ? OutputFormat::kRaw : OutputFormat::kTerminal;
}

Result<std::optional<Credentials>> get_credentials(const ClientOptions& options) {
  if (!options.wants_password()) return std::optional<Credentials>{};
  const std::string user = options.user.empty() ? "default" : options.user;
  auto password = options.password                ? Result<std::string>(*options.password)
                  : options.password_file.empty() ? prompt_password("Password of " + user + ": ")
                                                  : read_password_file(options.password_file);
  if (!password) return password.error();
  return std::optional<Credentials>{{.user = user, .password = std::move(*password)}};
}

Result<Session> prepare(const ClientOptions& options) {
  auto tls = TlsContext::load(
      {.cert_file = options.cert_file, .key_file = options.key_file, .ca_file = options.ca_file});
  if (!tls) return tls.error();
  auto credentials = get_credentials(options);
  if (!credentials) return credentials.error();
  Session session;
  session.tls = std::move(*tls);
  session.output = {.format = choose_format(options), .style = style_of_stdout(options.colour)};
  if (options.element_delimiter) session.output.element_delimiter = *options.element_delimiter;
  if (options.reply_delimiter) session.output.reply_delimiter = *options.reply_delimiter;
  session.stops_at_error = options.stops_at_error;
  session.certs_folder = std::filesystem::path(options.ca_file).parent_path().string();
  session.colours_on_stderr = colours_on_stderr(options.colour);
  session.connection = {
      .address = options.address,
      .timeout = options.timeout,
      // JSON has use for what RESP3 tells apart: maps, booleans, doubles.
      .version = options.version.value_or(options.json ? RespVersion::k3 : RespVersion::k2),
      .credentials = std::move(*credentials),
      .database = options.database,
      .server_name = options.server_name,
  };
  return session;
}

KeyScan::Options scan_options(const ClientOptions& options) {
  KeyScan::Options scan{.pattern = options.pattern, .type = options.type};
  if (options.count > 0) scan.count = options.count;
  return scan;
}

// For the modes that send commands for each key. Two for each, and the next SCAN, are not more than Ringhold
// takes in at once.
KeyScan::Options page_options(const ClientOptions& options) {
  constexpr std::uint32_t kPageKeys = 500;
  return {.pattern = options.pattern, .count = options.count > 0 ? options.count : kPageKeys};
}

ClusterWait wait_of(const ClientOptions& options) {
  if (options.waits) return ClusterWait::kAll;
  return options.waits_for_removed ? ClusterWait::kRemoved : ClusterWait::kNone;
}

int run_command(const Session& session, const ClientOptions& options) {
  std::vector<std::string> command = options.command;
  if (options.reads_last_argument) {
    auto argument = read_whole_input(STDIN_FILENO);
    if (!argument) return report(argument.error());
    // It is no key of a script.
    if (!options.script_file.empty() && std::count(command.begin(), command.end(), ",") == 0)
      command.emplace_back(",");
    command.push_back(std::move(*argument));
  }
  if (options.stdin_tag) {
    auto argument = read_whole_input(STDIN_FILENO);
    if (!argument) return report(argument.error());
    *std::find(command.begin(), command.end(), *options.stdin_tag) = std::move(*argument);
  }
  const Repetition repetition{options.count, options.interval};
  if (!options.script_file.empty())
    return run_eval(session, options.script_file, std::move(command), repetition);
  return run_one_shot(session, command, repetition);
}

int run_subcommand(const Session& session, const ClientOptions& options) {
  switch (options.subcommand->kind) {
    case SubcommandKind::kStatus:
      if (options.checks) return check_status(session);
      return options.watch ? watch_status(session, *options.watch) : run_status(session);
    case SubcommandKind::kEvents:
      return run_events(session, options.command, options.count);
    case SubcommandKind::kCluster:
      return run_cluster(session, options.command, wait_of(options), options.applies);
    case SubcommandKind::kTenant:
      return run_tenant(session, options);
    case SubcommandKind::kRevocation:
      return run_revocation(session, options.command);
    case SubcommandKind::kDashboard:
    case SubcommandKind::kTunnel:
    case SubcommandKind::kTransfer:
      break;  // run() starts these without a session
  }
  return kExitUsage;
}

int run_without_session(const ClientOptions& options) {
  if (options.is(SubcommandKind::kTunnel) && options.tunnel->program.empty()) return run_tunnel(options);
  const auto credentials = get_credentials(options);
  if (!credentials) return report(credentials.error());
  if (options.is(SubcommandKind::kTunnel)) return run_with_tunnel(options, *credentials);
  if (options.is(SubcommandKind::kDashboard)) return run_dashboard(options, *credentials);
  return run_transfer(options, *credentials);
}

// A tunnel and a transfer end in order at a signal, also while their options are still being read.
void catch_signals_of_subcommand(int argc, char** argv) {
  const CommandWords words = split_command_line(argc, argv);
  if (words.program) return;  // it inherits the signals as this process got them
  if (!words.listens() && !words.is(SubcommandKind::kTransfer)) return;
  const bool is_endless = words.listens() || has_any_option(argc, argv, {"--follow"});
  catch_stop_signals(is_endless ? StopMeans::kSuccess : StopMeans::kFailure);
}

int run_mode(const ClientOptions& options) {
  if (options.tunnel || options.is(SubcommandKind::kTransfer)) return run_without_session(options);
  const auto session = prepare(options);
  if (!session) return report(session.error());
  if (options.subcommand != nullptr) return run_subcommand(*session, options);
  if (options.latency) return run_latency(*session, {options.count, options.interval});
  if (options.scan) return run_scan(*session, scan_options(options), options.interval);
  if (options.bigkeys || options.memkeys) {
    return run_bigkeys(*session, {.scan = page_options(options),
                                  .pause = options.interval,
                                  .only_memory = options.memkeys,
                                  .top = options.top,
                                  .samples = options.samples});
  }
  if (options.hotkeys) {
    return run_hotkeys(*session, {.scan = page_options(options),
                                  .pause = options.interval,
                                  .top = options.top,
                                  .duration = options.duration});
  }
  if (options.pipe)
    return run_protocol(*session, STDIN_FILENO, std::chrono::seconds(options.pipe_timeout_seconds));
  if (options.stat) return run_stat(*session, {options.count, options.interval});
  if (!options.command.empty() || !options.script_file.empty()) return run_command(*session, options);
  // Into a file, there is nobody to edit lines for.
  if (isatty(STDIN_FILENO) == 1 && isatty(STDOUT_FILENO) == 1) return run_interactive(*session, options);
  return run_piped(*session, STDIN_FILENO);
}

// An unknown word is still sent, because another server may know it. So the suggestion follows the failure.
void suggest_after_failure(int argc, char** argv) {
  const CommandWords words = split_command_line(argc, argv);
  const bool may_be_mistyped = words.subcommand == nullptr || words.is(SubcommandKind::kTenant);
  if (!may_be_mistyped || find_last_option(words.options, {"--eval"})) return;
  if (const std::string meant = suggest_subcommand(words.command); !meant.empty())
    report(Error{"did you mean 'ringhold " + meant + "'?"});
}

int run(int argc, char** argv) {
  open_standard_streams();
  catch_signals_of_subcommand(argc, argv);
  set_up_characters();
  const auto parsed = parse_options(argc, argv);
  const auto* options = std::get_if<ClientOptions>(&parsed);
  const int code = options != nullptr ? run_mode(*options) : std::get<int>(parsed);
  if (code != kExitOk) suggest_after_failure(argc, argv);
  return code;
}

}  // namespace
}  // namespace ringhold::client

int main(int argc, char** argv) {
  std::vector<std::string> words(argv, argv + argc);
  ringhold::hide_passwords(argc, argv);
  std::vector<char*> copies(words.size() + 1);
  std::ranges::transform(words, copies.begin(), [](std::string& word) { return word.data(); });
  return ringhold::client::run(argc, copies.data());
}
