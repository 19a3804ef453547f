#include "client/modes/options.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <initializer_list>
#include <string_view>
#include <system_error>

#include "client/editor/completion.h"
#include "client/modes/command_words.h"
#include "client/modes/option_uses.h"
#include "client/modes/settings.h"
#include "client/modes/transfer_mode.h"
#include "client/text/environment.h"
#include "client/text/redis_cli_options.h"
#include "client/text/subcommand_help.h"
#include "client/text/transfer_words.h"
#include "common/base/log.h"
#include "common/base/standard_streams.h"
#include "common/base/text.h"
#include "common/cli/command_line.h"
#include "common/command/command_table.h"
#include "common/reactor/redis_url.h"

namespace ringhold::client {

namespace {

constexpr const char* kSummaryHead =
    "Sends commands to Ringhold (or any Redis) over TLS.\n\n"
    "ringhold [OPTIONS] COMMAND [ARG...]  runs one command; its arguments are sent unchanged\n"
    "ringhold [OPTIONS]                   reads commands: from a pipe, or from a terminal with line editing\n"
    "ringhold [OPTIONS] --eval FILE [KEY...] [, ARG...]\n"
    "                                     runs a Lua script; the comma is a word of its own\n";
constexpr const char* kSummaryTail =
    "ringhold [OPTIONS] --pipe            loads commands in Redis's protocol from standard input\n"
    "ringhold [OPTIONS] --latency         measures how long PING takes\n"
    "ringhold [OPTIONS] --scan            prints all keys, one per line\n"
    "ringhold [OPTIONS] --bigkeys         looks for the largest keys of each type\n"
    "ringhold [OPTIONS] --memkeys         looks for the keys that take the most memory\n"
    "ringhold [OPTIONS] --hotkeys         looks for the keys that are used most\n"
    "ringhold [OPTIONS] --stat            prints keys, memory, clients and requests every second\n"
    "ringhold [OPTIONS] -- WORD...        sends a command, even if its name is one of the client's own "
    "words\n\n"
    "Every subcommand has its own help with an example, as in ringhold cluster add --help. Subcommands use\n"
    "admin.crt and admin.key by default, except for dashboard and tunnel.\n\n"
    "Default settings are read from RINGHOLD_ADDR, RINGHOLD_CERTS (a folder) and RINGHOLD_PASSWORD, then "
    "from\n"
    "~/.config/ringhold.toml, else /etc/ringhold/client.toml.\n\n"
    "Exit: 0; 1 on an error reply or a lost connection; 2 on bad usage.";

std::string summary() {
  std::string text = kSummaryHead;
  for (const Subcommand& subcommand : subcommands()) text += subcommand.help;
  return text + kSummaryTail;
}

Result<void> check_tunnel_words(const CommandWords& words) {
  for (const char* name : {"--user", "--pass", "-a", "--password-file", "--database", "-n"}) {
    if (words.is_open_tunnel() && find_last_option(words.options, {name}))
      return Error{
          fmt::format("{} needs 'tunnel -- COMMAND'; other programs send their own AUTH and SELECT", name)};
  }
  if (find_last_option(words.options, {"--resp"}))
    return Error{
        fmt::format("--resp is of no use to '{}': its clients send their own HELLO", words.subcommand->name)};
  const bool has_place = words.command.size() == 2 && !words.command[1].empty();
  const bool is_on_port = words.command.empty() || (has_place && words.command[0] != "--socket");
  if (words.is(SubcommandKind::kDashboard)) {
    if (find_last_option(words.options, {"--database", "-n"}))
      return Error{"-n is of no use to 'dashboard': choose the database on the page"};
    if (words.program || !is_on_port)
      return Error{"'dashboard' takes one --port PORT, and no --socket or COMMAND"};
  } else if (words.program ? words.program->empty() || !is_on_port : !has_place) {
    return Error{"'tunnel' needs one of: [--port PORT] -- COMMAND, --socket PATH, --port PORT"};
  }
  return {};
}

Result<TunnelOptions> tunnel_options(const CommandWords& words) {
  if (const Result<void> checked = check_tunnel_words(words); !checked) return checked.error();
  if (!words.command.empty() && words.command[0] == "--socket")
    return TunnelOptions{.socket = words.command[1]};
  const auto port = parse_uint64(words.command.empty() ? "0" : words.command[1]);
  if (!port || *port > UINT16_MAX)
    return Error{fmt::format("--port of '{}' is a number up to 65535; it listens on 127.0.0.1 only",
                             words.subcommand->name)};
  return TunnelOptions{.port = static_cast<std::uint16_t>(*port),
                       .program = words.program.value_or(std::vector<std::string>())};
}

// Options that are kept as text, and converted after all options have been read.
struct UnparsedOptions {
  std::string watch;  // The durations are kept as text, so that --help shows no default for them.
  std::string interval;
  std::string duration;
  std::string samples;
  std::string url;
  std::string host;  // `host` and the next field are the two parts of the address.
  std::string port;
  std::string password;
  bool tls = true;
  bool no_auth_warning = false;
};

void declare_script_options(CommandLine& line, ClientOptions& options) {
  const auto into = [](std::optional<std::string>& target) {
    return [&target](const std::string& text) {
      target = text;
      return Result<void>();
    };
  };
  line.each("delimiter,-d", "In raw output: between the elements of a reply, in place of a newline",
            into(options.element_delimiter), IfEmpty::kAccept);
  line.each("terminator,-D",
            "In raw output: after each reply, in place of a newline; '' gives a value byte for byte",
            into(options.reply_delimiter), IfEmpty::kAccept);
  line.each("stdin-tag,-X", "Read the argument of COMMAND that equals this word from standard input",
            into(options.stdin_tag));
  line.flag("stop-at-error,-e", options.stops_at_error,
            "Send no command after one that has failed, and print its error on stderr");
  line.flag("pipe", options.pipe,
            "Load commands in Redis's protocol from standard input, and count the replies");
  line.number("pipe-timeout", options.pipe_timeout_seconds, {0, 1'000'000},
              "With --pipe: seconds to wait for a silent server; 0: for ever");
}

void declare(CommandLine& line, ClientOptions& options, UnparsedOptions& texts) {
  line.address("addr", options.address, "HOST:PORT of a proxy or a data server");
  line.text("url,-u", texts.url, "rediss://USER:PASS@HOST:PORT/DB as in redis-cli; every part is optional");
  line.text("host", texts.host, "The host alone; also -h HOST, as in redis-cli");
  line.text("port,-p", texts.port, "The port alone");
  line.text("cert", options.cert_file, "Client certificate; \"\" for none", IfEmpty::kAccept);
  line.text("key", options.key_file, "Its private key", IfEmpty::kAccept);
  line.text("ca,--cacert", options.ca_file, "The CA that signs the servers' certificates");
  line.flag("tls", texts.tls, "Has no effect, as there is always TLS; for command lines of redis-cli");
  line.flag("no-auth-warning,-c", texts.no_auth_warning,
            "Have no effect, as there is no warning and every server forwards commands; for command lines of "
            "redis-cli");
  line.text("sni", options.server_name,
            "The name to ask the server for, and to expect in its certificate; default: the host",
            IfEmpty::kWarn);
  line.text("user", options.user, "Authenticate as this user; asks for the password");
  line.text("password-file", options.password_file, "File whose first line is the password (mode 0600)");
  line.text("pass,-a", texts.password, "The password itself, which others on this machine may see",
            IfEmpty::kWarn);
  line.choice<std::optional<RespVersion>>(
      "resp", options.version, {{"2", RespVersion::k2}, {"3", RespVersion::k3}},
      "Version of the protocol; also -2 and -3; without it 2, with --json 3");
  line.number("database,-n", options.database, {0, 1'000'000}, "Which database to SELECT");
  line.duration("timeout", options.timeout,
                "For connecting, and for a silent server unless its reply is waited for on a terminal");
  line.flag("json", options.json, "Print one JSON document per reply");
  line.flag("csv", options.csv, "Print one line of comma-separated values per reply, as redis-cli does");
  line.flag("raw", options.raw, "Print replies as they are (default when the output is no terminal)");
  line.flag("no-raw", options.no_raw, "Print replies for people (default on a terminal)");
  line.choice<ColourChoice>(
      "color", options.colour,
      {{"auto", ColourChoice::kAuto}, {"always", ColourChoice::kAlways}, {"never", ColourChoice::kNever}},
      "auto: on a terminal, unless NO_COLOR is set");
  line.text("watch", texts.watch, "With 'status': again every so many seconds, 1 if none is given");
  line.flag("apply", options.applies, "With 'cluster balance': apply the weights");
  line.flag("wait", options.waits, "With 'cluster apply' and the like: wait until all slots have moved");
  line.flag("wait-removed", options.waits_for_removed,
            "With 'cluster apply' and the like: wait until the servers that were removed may be stopped");
  line.flag("check", options.checks,
            "With 'status': print only what needs attention, and exit with 1 if anything does");
  line.flag("latency", options.latency, "Time PINGs until Ctrl-C: min, average, p50, p99, max");
  line.flag("scan", options.scan, "Print all keys, one per line");
  line.text("pattern", options.pattern,
            "With --scan, --memkeys and --hotkeys: only keys that match, as in KEYS");
  line.text("type", options.type,
            "With --scan: only keys of this type: string, list, set, zset, hash, stream");
  line.flag("bigkeys", options.bigkeys, "Look for the largest keys of each type, by length and by memory");
  line.flag("memkeys", options.memkeys, "Look for the keys that take the most memory");
  line.text("memkeys-samples", texts.samples, "--memkeys, with this SAMPLES for MEMORY USAGE");
  line.flag(
      "hotkeys", options.hotkeys,
      "Look for the keys that are used most: by OBJECT FREQ under an LFU policy, else by MONITOR for 5s");
  line.text("duration", texts.duration, "With --hotkeys: use MONITOR, for this time");
  line.number("top", options.top, {1, 1000}, "With --memkeys and --hotkeys: how many keys to list");
  line.text("eval", options.script_file, "Run the Lua script in this file; - is standard input");
  line.flag("stat", options.stat, "Print the server's figures until Ctrl-C: keys, memory, clients, requests");
  line.flag("stdin,-x", options.reads_last_argument, "Read the last argument of COMMAND from standard input");
  line.number("count,-r", options.count, {0, 1'000'000'000},
              "How often to run COMMAND, to PING, or to print a line of --stat; 0: COMMAND once, the others "
              "until Ctrl-C. With --scan and the like: keys in one step");
  line.text("interval,-i", texts.interval,
            "Pause between these; if none is given, 10ms for PING, 1s for --stat. With --scan and the like: "
            "between two SCANs");
}

bool has_default_certificate(const ClientOptions& options, const Settings& settings) {
  return options.cert_file == settings.cert_file() && options.key_file == settings.key_file();
}

// A client with a password does not need a certificate, so the default certificate is dropped if it is
// missing or unusable.
void drop_missing_certificate(ClientOptions& options, const Settings& settings) {
  if (!has_default_certificate(options, settings)) return;
  const bool missing =
      access(settings.cert_file().c_str(), F_OK) != 0 && access(settings.key_file().c_str(), F_OK) != 0;
  // The local cluster's certificate is useless with another CA, because that CA's cluster would refuse it.
  std::error_code unreadable;
  const bool is_foreign = settings.local_certs && !options.names_certificate &&
                          !std::filesystem::equivalent(options.ca_file, settings.ca_file(), unreadable);
  if (!missing && !is_foreign && describe_unusable(settings).empty()) return;
  options.cert_file.clear();
  options.key_file.clear();
}

// Chooses the certificate if the command line names none. Fails if the chosen certificate cannot be used.
Result<void> choose_certificate(ClientOptions& options, const Settings& settings, const CommandWords& words) {
  const std::string& folder = settings.named_certs.empty() ? settings.certs : settings.named_certs;
  options.names_certificate = find_last_option(words.options, {"--cert", "--key"}) ||
                              options.cert_file != folder + "/client.crt" ||
                              options.key_file != folder + "/client.key";
  if (options.cert_file.empty() && !find_last_option(words.options, {"--key"})) options.key_file.clear();
  // After all machines were lost, there may be an archive but no certificates yet.
  if (words.is(SubcommandKind::kTransfer) && reads_only_archive(words.command)) return {};
  const bool needs_admin = words.subcommand != nullptr && words.subcommand->needs_admin;
  if (options.wants_password()) {
    drop_missing_certificate(options, settings);
  } else if ((needs_admin || options.hotkeys || words.is(SubcommandKind::kEvents) ||
              words.is(SubcommandKind::kCluster) || words.is(SubcommandKind::kStatus)) &&
             !options.names_certificate) {
    // --hotkeys, `status`, `events` and `cluster show` also work without the role admin, unless the user
    // `default` is disabled.
    auto chosen = prefer_admin_certificate(settings, options.cert_file, options.key_file);
    if (!chosen && needs_admin) return chosen;
  }
  const std::string why = has_default_certificate(options, settings) ? describe_unusable(settings) : "";
  if (!why.empty()) return Error{why};
  return {};
}

// Each part of the URL acts like the corresponding option given at the position of -u. `all` holds all
// options in order.
Result<void> apply_url(const std::vector<std::string>& all, const CommandWords& words, UnparsedOptions& texts,
                       ClientOptions& options) {
  if (texts.url.empty()) return {};
  const auto url = parse_server_url(texts.url, {"", 0});
  if (!url) return Error{"-u: " + url.error().message};
  if (words.is_open_tunnel() && (url->password || url->database))
    return Error{
        "without a COMMAND, the URL of 'tunnel' has only host and port: programs send their own AUTH and "
        "SELECT"};
  if (words.is(SubcommandKind::kTransfer) && url->database) {
    return Error{fmt::format("the URL of '{}' cannot name a database; its own options select databases",
                             words.command.front())};
  }
  const auto counts = [&all](std::initializer_list<std::string_view> rivals) {
    return find_last_option(all, rivals) <= find_last_option(all, {"-u", "--url"});
  };
  const Address& address = url->addresses.front();
  if (!address.host.empty() && counts({"--addr", "--host"})) texts.host = address.host;
  if (address.port != 0 && counts({"--addr", "--port", "-p"})) texts.port = std::to_string(address.port);
  if (!url->user.empty() && counts({"--user"})) options.user = url->user;
  if (url->database && counts({"--database", "-n"})) options.database = *url->database;
  if (url->password && counts({"--pass", "-a", "--password-file"})) {
    options.password = url->password;
    texts.password.clear();
  }
  return {};
}

// Applies -h and -p, either of which may be given alone.
Result<void> apply_host_and_port(const UnparsedOptions& texts, Address& address) {
  if (texts.host.empty() && texts.port.empty()) return {};
  const std::string host = texts.host.empty() ? address.host : texts.host;
  const std::string port = texts.port.empty() ? std::to_string(address.port) : texts.port;
  auto parsed = parse_address((host.find(':') == std::string::npos ? host : "[" + host + "]") + ":" + port);
  if (!parsed) return parsed.error();
  address = std::move(*parsed);
  return {};
}

Result<std::chrono::milliseconds> take_pause(const std::string& name, const std::string& text) {
  auto pause = parse_pause(text);
  if (!pause) return Error{name + ": " + pause.error().message};
  return pause;
}
Result<void> parse_remaining_options(const UnparsedOptions& texts, ClientOptions& options) {
  if (const auto taken = apply_host_and_port(texts, options.address); !taken) return taken.error();
  if (!texts.password.empty()) options.password = texts.password;
  if (!texts.watch.empty()) {
    const auto watch = take_pause("--watch", texts.watch);
    if (!watch) return watch.error();
    options.watch = *watch;
  }
  if (!texts.duration.empty()) {
    const auto duration = take_pause("--duration", texts.duration);
    if (!duration) return duration.error();
    options.duration = *duration;
  }
  if (!texts.samples.empty()) {
    options.samples = parse_uint64(texts.samples);
    if (!options.samples) return Error{"--memkeys-samples is a number"};
    options.memkeys = true;
  }
  if (!texts.interval.empty()) {
    const auto interval = take_pause("--interval", texts.interval);
    if (!interval) return interval.error();
    options.interval = *interval;
  }
  return {};
}

// Returns the options from the environment and the configuration file, followed by `given`. The last
// occurrence of an option wins.
std::vector<std::string> with_settings(const std::vector<std::string>& given, const Settings& settings) {
  std::vector<std::string> all = settings.arguments;
  if (!settings.config_file.empty() && !find_last_option(given, {"--config"}))
    all.push_back("--config=" + settings.config_file);
  const bool has_file = std::any_of(given.begin(), given.end(), [](const std::string& word) {
    return word.starts_with("--password-file");
  });
  if (settings.password && !has_file) all.push_back("--pass=" + *settings.password);
  all.insert(all.end(), given.begin(), given.end());
  return all;
}

// Implements `ringhold --complete LINE` for shell completion. It prints the candidates for the last word of
// LINE.
int print_completion(std::string_view line) {
  const bool first = line.find(' ') == std::string_view::npos;
  for (const std::string& word : complete_command(line).words) {
    const auto rows = command_rows();
    const bool known = std::any_of(rows.begin(), rows.end(), [&word](const CommandRow& row) {
      return equals_ignore_case(row.name, word);
    });
    // Leave out the words that only the prompt understands.
    if (!first || known || subcommand_named(word) != nullptr) fmt::print("{}\n", word);
  }
  return 0;
}

// Returns the given options that select a mode instead of a command.
std::vector<std::string> modes_of(const ClientOptions& options) {
  std::vector<std::string> modes;
  if (options.latency) modes.emplace_back("--latency");
  if (options.scan) modes.emplace_back("--scan");
  if (options.bigkeys) modes.emplace_back("--bigkeys");
  if (options.memkeys) modes.emplace_back("--memkeys");
  if (options.hotkeys) modes.emplace_back("--hotkeys");
  if (!options.script_file.empty()) modes.emplace_back("--eval");
  if (options.stat) modes.emplace_back("--stat");
  if (options.pipe) modes.emplace_back("--pipe");
  return modes;
}

// Returns an error message for options that cannot be combined, or an empty string.
std::string describe_misuse(const ClientOptions& options, const CommandWords& words) {
  if (words.is(SubcommandKind::kTransfer)) {
    if (words.misplaced_option.empty()) return "";
    return fmt::format("{0} cannot stand before '{1}'; the options of '{1}' go after it",
                       words.misplaced_option, words.command.front());
  }
  if (words.subcommand != nullptr && !words.listens() && !words.is(SubcommandKind::kEvents) &&
      std::ranges::count(words.command, "") > 0)
    return fmt::format("an argument of '{}' is empty", words.subcommand->name);
  const bool status = words.is(SubcommandKind::kStatus);
  const bool cluster = words.is(SubcommandKind::kCluster);
  const bool evals = !options.script_file.empty();
  const bool command = !words.command.empty() || evals;
  const bool ranks = options.memkeys || options.hotkeys;
  const std::vector<std::string> modes = modes_of(options);
  if (modes.size() > 1) return modes[0] + " and " + modes[1] + " exclude each other";
  if (!modes.empty() && !evals && (command || words.subcommand != nullptr))
    return modes[0] + " takes no command";
  if (!options.scan && ((options.pattern != "*" && !ranks) || !options.type.empty())) {
    return "--pattern and --type belong to --scan, --pattern also to --memkeys and --hotkeys";
  }
  if (!ranks && find_last_option(words.options, {"--top"})) return "--top belongs to --memkeys and --hotkeys";
  if (options.duration && !options.hotkeys) return "--duration belongs to --hotkeys";
  if (options.csv && (options.bigkeys || options.stat || words.subcommand != nullptr))
    return "--csv is for commands, --scan, --memkeys, --hotkeys and --latency; try --json";
  if (options.reads_last_argument && (!command || cluster)) {
    return "-x needs a COMMAND, whose last argument it reads";
  }
  if (options.reads_last_argument && options.script_file == "-") return "-x and --eval - exclude each other";
  if (options.stdin_tag && (options.reads_last_argument || options.script_file == "-"))
    return "-X cannot share the standard input with -x or --eval -";
  if (options.stdin_tag && (words.subcommand != nullptr ||
                            std::count(words.command.begin(), words.command.end(), *options.stdin_tag) == 0))
    return "-X TAG needs a COMMAND with TAG among its arguments";
  if (!options.pipe && find_last_option(words.options, {"--pipe-timeout"}))
    return "--pipe-timeout belongs to --pipe";
  if (options.pipe && (options.json || options.csv || options.count > 0 || options.interval.count() > 0))
    return "--pipe runs its input once and prints no replies, so it takes no --json, --csv, -r or -i";
  if (options.bigkeys && options.count > 0)
    return "--count is of no use to --bigkeys, which looks at all keys";
  if (options.watch && !status) return "--watch belongs to 'status'";
  if (options.checks && (!status || options.watch)) return "--check belongs to 'status', without --watch";
  if ((options.waits || options.waits_for_removed) && !cluster)
    return "--wait belongs to 'cluster apply' and the like";
  const bool balances = cluster && equals_ignore_case(words.command[1], "balance");
  if (options.applies && !balances) return "--apply belongs to 'cluster balance'";
  if (balances && !options.applies && (options.waits || options.waits_for_removed))
    return "--wait needs --apply";
  if ((options.count > 0 || options.interval.count() > 0) && !command && modes.empty()) {
    return "--count and --interval need a COMMAND, --latency, --scan or --stat";
  }
  return "";
}

// Warns about settings in the environment or the configuration file that have no effect. `given` is the
// command line.
void warn_of_ignored_settings(const ClientOptions& options, const UnparsedOptions& texts,
                              const std::vector<std::string>& given) {
  const auto warn_if_empty = [&given](const char* variable, std::initializer_list<std::string_view> rivals) {
    if (is_set_but_empty(variable) && !find_last_option(given, rivals))
      log::warn("{} is empty, so it is ignored", variable);
  };
  warn_if_empty("RINGHOLD_ADDR", {"--addr", "--host", "--url", "-u"});
  warn_if_empty("RINGHOLD_CERTS", {"--ca", "--cacert"});
  warn_if_empty(kPasswordVariable, {"--pass", "-a", "--password-file", "--url", "-u"});
  if (!texts.tls) log::warn("--tls cannot be switched off: the client always uses TLS");
  if (options.is(SubcommandKind::kTransfer) && options.database != 0) {
    log::warn("the database in the file of options does not limit '{0}'; only --database after '{0}' does",
              options.subcommand->name);
  }
}

}  // namespace

Result<std::chrono::milliseconds> parse_pause(const std::string& text) {
  auto pause = parse_duration(text);
  if (pause && pause->count() == 0) return Error{"must be longer than 0"};
  return pause;
}

std::variant<ClientOptions, int> parse_options(int argc, const char* const* argv) {
  if (argc == 3 && argv[1] == std::string_view("--complete")) return print_completion(argv[2]);
  CommandWords words = split_command_line(argc, argv);
  if (words.transfer_help) return run_transfer_help(words.command);
  if (const std::string help = requested_subcommand_help(words); !help.empty()) {
    fmt::print("{}", help);
    return 0;
  }
  if (is_bare_cluster(words)) {
    write_stderr(subcommand_help("cluster"));
    return CommandLine::kExitUsage;
  }
  ClientOptions options;
  CommandLine line("ringhold", summary());
  if (has_stray_url(words)) return line.usage_error("a URL goes after -u, as a word of its own");
  if (!words.unsupported_option.empty())
    return line.usage_error(fmt::format("{} is an option of redis-cli only: {}", words.unsupported_option,
                                        replacement_of(words.unsupported_option)));
  const Settings settings = find_settings();
  options.ca_file = settings.ca_file();
  options.cert_file = settings.cert_file();
  options.key_file = settings.key_file();
  UnparsedOptions texts;
  declare(line, options, texts);
  declare_script_options(line, options);
  const std::vector<std::string> all = with_settings(words.options, settings);
  std::vector<const char*> arguments = {argv[0]};
  for (const std::string& word : all) arguments.push_back(word.c_str());
  if (const auto code = line.parse(static_cast<int>(arguments.size()), arguments.data())) return *code;
  if (!settings.error_message.empty()) return line.usage_error(settings.error_message);
  if (const auto taken = apply_url(all, words, texts, options); !taken)
    return line.usage_error(taken.error().message);
  if (const auto taken = parse_remaining_options(texts, options); !taken)
    return line.usage_error(taken.error().message);
  if (int{options.json} + int{options.csv} + int{options.raw} + int{options.no_raw} > 1) {
    return line.usage_error("--json, --csv, --raw and --no-raw exclude each other");
  }
  if (const std::string error_message = describe_misuse(options, words); !error_message.empty())
    return line.usage_error(error_message);
  if (words.listens()) {
    const auto tunnel = tunnel_options(words);
    if (!tunnel) return line.usage_error(tunnel.error().message);
    options.tunnel = *tunnel;
  }
  if (const auto chosen = choose_certificate(options, settings, words); !chosen) {
    line.complain(chosen.error().message);
    return 1;
  }
  options.subcommand = words.subcommand;
  options.command = std::move(words.command);
  if (const auto used = line.check_use(option_uses(options), FileOptions::kForAllModes); !used)
    return line.usage_error(used.error().message);
  warn_of_ignored_settings(options, texts, words.options);
  return options;
}

}  // namespace ringhold::client
