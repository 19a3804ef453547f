#include "client/modes/options.h"

#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <string_view>

#include "client/editor/completion.h"
#include "client/modes/cluster_mode.h"
#include "client/modes/revoke_mode.h"
#include "client/modes/settings.h"
#include "client/modes/tenant_mode.h"
#include "client/modes/transfer_mode.h"
#include "client/text/transfer_words.h"
#include "common/base/text.h"
#include "common/cli/command_line.h"
#include "common/command/command_table.h"

namespace ringhold::client {

namespace {

constexpr const char* kSummary =
    "Sends commands to Ringhold (or any Redis) over TLS.\n\n"
    "ringhold [OPTIONS] COMMAND [ARG...]  runs one command; its arguments are sent unchanged\n"
    "ringhold [OPTIONS]                   reads commands: from a pipe, or from a terminal with line editing\n"
    "ringhold [OPTIONS] status [OPTIONS]  shows the cluster; --json prints JSON, --watch keeps refreshing,\n"
    "                                     --check exits with 1 if something needs attention\n"
    "ringhold [OPTIONS] cluster plan|apply FILE, add SHARD ADDRESS..., remove SHARD, pause, resume,\n"
    "                   forget SHARD     previews or changes the topology; --wait waits until it is done\n"
    "ringhold [OPTIONS] cluster show      prints the running topology as a servers.json\n"
    "ringhold [OPTIONS] cluster drain HOST, undrain HOST\n"
    "                                     moves leaders off a machine, and says when it may be stopped\n"
    "ringhold [OPTIONS] tenant add NAME   gives an application a Redis of its own; see tenant --help\n"
    "ringhold [OPTIONS] revoke FILE.crt   shuts out a client's certificate; unrevoke lets it in again\n"
    "ringhold [OPTIONS] tunnel --socket PATH, or --port PORT (on 127.0.0.1)\n"
    "                                     lets programs without TLS on this machine reach --addr\n"
    "ringhold backup DIR|s3://BUCKET      backs the cluster up; with --follow, every write from then on\n"
    "ringhold restore DIR|s3://BUCKET     brings a backup back; with --to, as it was at a given time\n"
    "ringhold undo-flush                  brings back the keys of a FLUSHALL or FLUSHDB of the last day\n"
    "ringhold import FILE|redis://HOST    copies the keys of an RDB or AOF file, or of a running Redis\n"
    "ringhold verify redis://HOST         compares the cluster with a Redis, key by key\n"
    "ringhold export FILE                 writes an RDB file that Redis and Valkey load\n"
    "ringhold [OPTIONS] --latency         measures how long PING takes\n"
    "ringhold [OPTIONS] --scan            prints all keys, one per line\n"
    "ringhold [OPTIONS] --bigkeys         looks for the largest keys of each type\n"
    "ringhold [OPTIONS] --stat            prints keys, memory, clients and requests every second\n"
    "ringhold [OPTIONS] -- WORD...        sends a command, even if its name is one of the client's own "
    "words\n\n"
    "backup, restore, undo-flush, import, verify and export have options of their own: see ringhold backup\n"
    "--help and so on. They need the role admin, and by default use admin.crt and admin.key.\n\n"
    "Default settings are read from RINGHOLD_ADDR, RINGHOLD_CERTS (a folder) and RINGHOLD_PASSWORD, then "
    "from\n"
    "~/.config/ringhold.toml, else /etc/ringhold/client.toml.\n\n"
    "Exit: 0; 1 on an error reply or a lost connection; 2 on bad usage.";

// The options that take no value.
constexpr std::string_view kFlags[] = {
    "-h",     "--help",    "--version", "--json",  "--raw", "--no-raw", "--latency", "--wait",
    "--scan", "--bigkeys", "--stat",    "--stdin", "-x",    "--tls",    "--check",   "--wait-removed"};

// What the words of the command line are. The command's own words never count as options: LRANGE k 0 -1.
struct Words {
  std::vector<std::string> options;
  std::vector<std::string> command;
  bool status = false;
  bool cluster = false;
  bool transfer = false;
  bool tunnel = false;  // `command` has its --socket or --port, with the value
  bool transfer_help = false;
  std::string misplaced;  // an option before the verb of a transfer that does not say how to connect
};

bool is_option(const std::string& word) {
  return word.size() > 1 && word[0] == '-' && word != "--";
}
// "--watch" may stand alone; what follows it belongs to it if it is a number.
bool begins_with_digit(std::string_view word) {
  return !word.empty() && word.front() >= '0' && word.front() <= '9';
}
std::vector<std::string> with_watch_values(std::vector<std::string> words) {
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (words[i] != "--watch") continue;
    const bool given = i + 1 < words.size() && begins_with_digit(words[i + 1]);
    words[i] += "=" + (given ? words[i + 1] : "1s");
    if (given) words.erase(words.begin() + static_cast<std::ptrdiff_t>(i) + 1);
  }
  return words;
}

// "-h" alone asks for help; before a word it is redis-cli's, and names a host.
bool names_host(std::string_view option, std::string_view next) {
  return option == "-h" && !next.empty() && next.front() != '-';
}
std::vector<std::string> with_hosts(std::vector<std::string> words) {
  for (std::size_t i = 0; i + 1 < words.size(); ++i) {
    if (names_host(words[i], words[i + 1])) words[i] = "--host";
  }
  return words;
}

bool takes_value(const std::string& option) {
  const bool flag = std::find(std::begin(kFlags), std::end(kFlags), option) != std::end(kFlags);
  return !flag && option.find('=') == std::string::npos;
}

// `line` begins with the verb. An option such as --database must not be lost because it stands before that.
void take_transfer(const std::vector<std::string>& line, Words& words) {
  const std::vector<std::string> others = sort_transfer_words(words.options).passed;
  if (!others.empty()) words.misplaced = others.front().substr(0, others.front().find('='));
  TransferWords sorted = sort_transfer_words(line);
  words.transfer = true;
  words.transfer_help = sorted.asks_for_help;
  words.options.insert(words.options.end(), sorted.own.begin(), sorted.own.end());
  words.command = std::move(sorted.passed);
}

bool has_option(const Words& words, std::string_view name) {
  return std::any_of(words.options.begin(), words.options.end(),
                     [name](std::string_view word) { return word.substr(0, word.find('=')) == name; });
}

// Behind `tunnel`, --port is the port that it listens on.
void take_tunnel(const std::vector<std::string>& line, Words& words) {
  words.tunnel = true;
  for (std::size_t i = 1; i < line.size(); ++i) {
    const std::string name = line[i].substr(0, line[i].find('='));
    if (name != "--socket" && name != "--port" && name != "-p") {
      words.options.push_back(line[i]);
    } else if (name != line[i]) {
      words.command.insert(words.command.end(), {name, line[i].substr(name.size() + 1)});
    } else {
      ++i;
      words.command.insert(words.command.end(), {name, i < line.size() ? line[i] : ""});
    }
  }
}

Result<TunnelOptions> tunnel_options(const Words& words) {
  for (const char* name : {"--user", "--pass", "-a", "--password-file", "--database", "-n", "--resp"}) {
    if (has_option(words, name))
      return Error{
          fmt::format("{} is of no use to 'tunnel': the program sends its own AUTH, SELECT and HELLO", name)};
  }
  if (words.command.size() != 2 || words.command[1].empty())
    return Error{"'tunnel' needs either --socket PATH or --port PORT"};
  if (words.command[0] == "--socket") return TunnelOptions{.socket = words.command[1], .port = {}};
  const auto port = parse_uint64(words.command[1]);
  if (!port || *port > UINT16_MAX)
    return Error{"--port of 'tunnel' is a number up to 65535; it listens on 127.0.0.1 only"};
  return TunnelOptions{.socket = {}, .port = static_cast<std::uint16_t>(*port)};
}

Words sort_words(int argc, const char* const* argv) {
  Words words;
  int i = 1;
  while (i < argc && is_option(argv[i])) {
    words.options.emplace_back(argv[i]);
    const bool watch = words.options.back() == "--watch";
    const bool with_value = takes_value(argv[i]) || (i + 1 < argc && names_host(argv[i], argv[i + 1]));
    ++i;
    if (with_value && i < argc && (!watch || begins_with_digit(argv[i])))
      words.options.emplace_back(argv[i++]);
  }
  if (i < argc && argv[i] == std::string_view("status")) {
    words.status = true;
    words.options.insert(words.options.end(), argv + i + 1, argv + argc);
    return words;
  }
  const std::vector<std::string> line(argv + i, argv + argc);
  if (is_transfer(line, has_option(words, "-x") || has_option(words, "--stdin"))) {
    take_transfer(line, words);
    return words;
  }
  if (!line.empty() && line.front() == "tunnel") {
    take_tunnel(line, words);
    return words;
  }
  if (is_about_cluster(line)) {
    words.cluster = true;
    for (; i < argc; ++i) (is_option(argv[i]) ? words.options : words.command).emplace_back(argv[i]);
    return words;
  }
  if (i < argc && argv[i] == std::string_view("--")) ++i;
  words.command.assign(argv + i, argv + argc);
  return words;
}

// Options that are made into something else when all have been read.
struct Texts {
  std::string watch;  // durations that have no default to show
  std::string interval;
  std::string host;  // parts of the address
  std::string port;
  std::string password;
  bool tls = true;
};

void declare(CommandLine& line, ClientOptions& options, Texts& texts) {
  line.address("addr", options.address, "HOST:PORT of a proxy or a data server");
  line.text("host", texts.host, "The host alone; also -h HOST, as in redis-cli");
  line.text("port,-p", texts.port, "The port alone");
  line.text("cert", options.cert_file, "Client certificate; \"\" for none");
  line.text("key", options.key_file, "Its private key");
  line.text("ca,--cacert", options.ca_file, "The CA that signs the servers' certificates");
  line.flag("tls", texts.tls, "Has no effect, as there is always TLS; for command lines of redis-cli");
  line.text("user", options.user, "Authenticate as this user; asks for the password");
  line.text("password-file", options.password_file, "File whose first line is the password (mode 0600)");
  line.text("pass,-a", texts.password, "The password itself, which others on this machine may see");
  line.choice<std::optional<RespVersion>>("resp", options.version,
                                          {{"2", RespVersion::k2}, {"3", RespVersion::k3}},
                                          "Version of the protocol; without it 2, with --json 3");
  line.number("database,-n", options.database, {0, 1'000'000}, "Which database to SELECT");
  line.duration("timeout", options.timeout,
                "For connecting, and for a silent server unless its reply is waited for on a terminal");
  line.flag("json", options.json, "Print one JSON document per reply");
  line.flag("raw", options.raw, "Print replies as they are (default when the output is no terminal)");
  line.flag("no-raw", options.no_raw, "Print replies for people (default on a terminal)");
  line.choice<ColourChoice>(
      "color", options.colour,
      {{"auto", ColourChoice::kAuto}, {"always", ColourChoice::kAlways}, {"never", ColourChoice::kNever}},
      "auto: on a terminal, unless NO_COLOR is set");
  line.text("watch", texts.watch, "With 'status': again every so many seconds, 1 if none is given");
  line.flag("wait", options.waits, "With 'cluster apply' and the like: wait until all slots have moved");
  line.flag("wait-removed", options.waits_for_removed,
            "With 'cluster apply' and the like: wait until the servers that were removed may be stopped");
  line.flag("check", options.checks,
            "With 'status': print only what needs attention, and exit with 1 if anything does");
  line.flag("latency", options.latency, "Time PINGs until Ctrl-C: min, average, p50, p99, max");
  line.flag("scan", options.scan, "Print all keys, one per line");
  line.text("pattern", options.pattern, "With --scan: only keys that match, as in KEYS");
  line.text("type", options.type,
            "With --scan: only keys of this type: string, list, set, zset, hash, stream");
  line.flag("bigkeys", options.bigkeys, "Look for the largest keys of each type, by length and by memory");
  line.flag("stat", options.stat, "Print the server's figures until Ctrl-C: keys, memory, clients, requests");
  line.flag("stdin,-x", options.reads_last_argument, "Read the last argument of COMMAND from standard input");
  line.number("count,-r", options.count, {0, 1'000'000'000},
              "How often to run COMMAND, to PING, or to print a line of --stat; 0: COMMAND once, the others "
              "until Ctrl-C. With --scan: keys to look at in one go");
  line.text("interval,-i", texts.interval,
            "Pause between these; if none is given, 10ms for PING, 1s for --stat. With --scan and --bigkeys: "
            "between two SCANs");
}

bool has_default_certificate(const ClientOptions& options, const Settings& settings) {
  return options.cert_file == settings.cert_file() && options.key_file == settings.key_file();
}

// Who has a password may do without a certificate: then the default one need not exist, or be readable.
void drop_missing_certificate(ClientOptions& options, const Settings& settings) {
  if (!has_default_certificate(options, settings)) return;
  const bool missing =
      access(settings.cert_file().c_str(), F_OK) != 0 && access(settings.key_file().c_str(), F_OK) != 0;
  if (!missing && describe_unusable(settings).empty()) return;
  options.cert_file.clear();
  options.key_file.clear();
}

// Decides which certificate is shown, if the command line names none. An error if that one cannot be used.
Result<void> choose_certificate(ClientOptions& options, const Settings& settings, const Words& words) {
  // After the loss of all machines there may be an archive, and no certificates yet.
  if (words.transfer && reads_only_archive(words.command)) return {};
  if (options.wants_password()) {
    drop_missing_certificate(options, settings);
  } else if ((words.transfer || is_revocation(words.command) || is_about_tenants(words.command)) &&
             !has_option(words, "--cert") && !has_option(words, "--key")) {
    if (auto chosen = prefer_admin_certificate(settings, options.cert_file, options.key_file); !chosen)
      return chosen;
  }
  const std::string why = has_default_certificate(options, settings) ? describe_unusable(settings) : "";
  if (!why.empty()) return Error{why};
  return {};
}

// -h and -p, each of which may be given alone.
Result<void> take_address(const Texts& texts, Address& address) {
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
Result<void> take_texts(const Texts& texts, ClientOptions& options) {
  if (const auto taken = take_address(texts, options.address); !taken) return taken.error();
  if (!texts.password.empty()) options.password = texts.password;
  if (!texts.watch.empty()) {
    const auto watch = take_pause("--watch", texts.watch);
    if (!watch) return watch.error();
    options.watch = *watch;
  }
  if (!texts.interval.empty()) {
    const auto interval = take_pause("--interval", texts.interval);
    if (!interval) return interval.error();
    options.interval = *interval;
  }
  return {};
}

// `given`, behind what the surroundings say: the last one counts.
std::vector<std::string> with_settings(const std::vector<std::string>& given, const Settings& settings) {
  std::vector<std::string> all = settings.arguments;
  if (!settings.config_file.empty()) all.push_back("--config=" + settings.config_file);
  const bool has_file = std::any_of(given.begin(), given.end(), [](const std::string& word) {
    return word.starts_with("--password-file");
  });
  if (settings.password && !has_file) all.push_back("--pass=" + *settings.password);
  all.insert(all.end(), given.begin(), given.end());
  return all;
}

// `ringhold --complete LINE`, for the completion of shells: the words that may stand at the end of LINE.
int print_completion(std::string_view line) {
  const bool first = line.find(' ') == std::string_view::npos;
  for (const std::string& word : complete_command(line).words) {
    const auto rows = command_rows();
    const bool known = std::any_of(rows.begin(), rows.end(), [&word](const CommandRow& row) {
      return equals_ignore_case(row.name, word);
    });
    // The prompt has words of its own.
    if (!first || known || equals_ignore_case(word, "status")) fmt::print("{}\n", word);
  }
  for (const std::string_view verb : kTransferVerbs) {
    // RESTORE is a command, too.
    if (first && verb.starts_with(line) && find_row(verb) == nullptr) fmt::print("{}\n", verb);
  }
  return 0;
}

// The options that say what to do, in place of a command.
std::vector<std::string> modes_of(const ClientOptions& options) {
  std::vector<std::string> modes;
  if (options.latency) modes.emplace_back("--latency");
  if (options.scan) modes.emplace_back("--scan");
  if (options.bigkeys) modes.emplace_back("--bigkeys");
  if (options.stat) modes.emplace_back("--stat");
  return modes;
}

// What is of no use together; empty if there is nothing.
std::string describe_misuse(const ClientOptions& options, const Words& words) {
  if (words.transfer) {
    if (words.misplaced.empty()) return "";
    return fmt::format("{0} cannot stand before '{1}'; the options of '{1}' go after it", words.misplaced,
                       words.command.front());
  }
  const bool command = !words.command.empty();
  const std::vector<std::string> modes = modes_of(options);
  if (modes.size() > 1) return modes[0] + " and " + modes[1] + " exclude each other";
  if (!modes.empty() && (command || words.status)) return modes[0] + " takes no command";
  if (!options.scan && (options.pattern != "*" || !options.type.empty())) {
    return "--pattern and --type belong to --scan";
  }
  if (options.reads_last_argument && (!command || words.cluster)) {
    return "-x needs a COMMAND, whose last argument it reads";
  }
  if (options.bigkeys && options.count > 0)
    return "--count is of no use to --bigkeys, which looks at all keys";
  if (options.watch && !words.status) return "--watch belongs to 'status'";
  if (options.checks && (!words.status || options.watch))
    return "--check belongs to 'status', without --watch";
  if ((options.waits || options.waits_for_removed) && !words.cluster)
    return "--wait belongs to 'cluster apply' and the like";
  if ((options.count > 0 || options.interval.count() > 0) && !command && modes.empty()) {
    return "--count and --interval need a COMMAND, --latency, --scan or --stat";
  }
  return "";
}

}  // namespace

Result<std::chrono::milliseconds> parse_pause(const std::string& text) {
  auto pause = parse_duration(text);
  if (pause && pause->count() == 0) return Error{"must be longer than 0"};
  return pause;
}

std::variant<ClientOptions, int> parse_options(int argc, const char* const* argv) {
  if (argc == 3 && argv[1] == std::string_view("--complete")) return print_completion(argv[2]);
  Words words = sort_words(argc, argv);
  if (words.transfer_help) return run_transfer_help(words.command.front());
  words.options = with_watch_values(with_hosts(std::move(words.options)));
  ClientOptions options;
  CommandLine line("ringhold", kSummary);
  const Settings settings = find_settings();
  options.ca_file = settings.ca_file();
  options.cert_file = settings.cert_file();
  options.key_file = settings.key_file();
  Texts texts;
  declare(line, options, texts);
  const std::vector<std::string> all = with_settings(words.options, settings);
  std::vector<const char*> arguments = {argv[0]};
  for (const std::string& word : all) arguments.push_back(word.c_str());
  if (const auto code = line.parse(static_cast<int>(arguments.size()), arguments.data())) return *code;
  if (!settings.wrong.empty()) return line.usage_error(settings.wrong);
  if (const auto taken = take_texts(texts, options); !taken) return line.usage_error(taken.error().message);
  if (int{options.json} + int{options.raw} + int{options.no_raw} > 1) {
    return line.usage_error("--json, --raw and --no-raw exclude each other");
  }
  if (const std::string wrong = describe_misuse(options, words); !wrong.empty())
    return line.usage_error(wrong);
  if (words.tunnel) {
    const auto tunnel = tunnel_options(words);
    if (!tunnel) return line.usage_error(tunnel.error().message);
    options.tunnel = *tunnel;
  }
  if (const auto chosen = choose_certificate(options, settings, words); !chosen) {
    line.complain(chosen.error().message);
    return 1;
  }
  options.transfer = words.transfer;
  options.status = words.status;
  options.cluster = words.cluster;
  options.command = std::move(words.command);
  return options;
}

}  // namespace ringhold::client
