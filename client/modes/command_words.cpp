#include "client/modes/command_words.h"

#include <algorithm>

#include "client/modes/events_mode.h"
#include "client/text/redis_cli_options.h"
#include "client/text/subcommand_help.h"
#include "client/text/transfer_words.h"
#include "common/base/text.h"
#include "common/reactor/redis_url.h"

namespace ringhold::client {

namespace {

// The options that take no value.
constexpr std::string_view kFlags[] = {"-h",
                                       "--help",
                                       "--version",
                                       "--json",
                                       "--raw",
                                       "--no-raw",
                                       "--latency",
                                       "--wait",
                                       "--apply",
                                       "--scan",
                                       "--bigkeys",
                                       "--stat",
                                       "--stdin",
                                       "-x",
                                       "--tls",
                                       "--check",
                                       "--wait-removed",
                                       "--csv",
                                       "--memkeys",
                                       "--hotkeys",
                                       "--pipe",
                                       "-2",
                                       "-3",
                                       "-c",
                                       "-e",
                                       "--stop-at-error",
                                       "--no-auth-warning"};

bool is_option(const std::string& word) {
  return word.size() > 1 && word[0] == '-' && word != "--";
}
// The value of "--watch" is optional. The next word is its value only if that word begins with a digit.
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

// "-h" alone asks for help. Followed by a word, it names a host, as in redis-cli.
bool names_host(std::string_view option, std::string_view next) {
  return option == "-h" && !next.starts_with('-');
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

// Parses the words of a subcommand that ringhold-transfer implements. `line` begins with the subcommand. An
// option such as --database before the subcommand is recorded as misplaced, so that it is not silently
// ignored.
void parse_transfer_words(const std::vector<std::string>& line, CommandWords& words) {
  const std::vector<std::string> others = split_transfer_words(words.options).forwarded_words;
  if (!others.empty()) words.misplaced_option = others.front().substr(0, others.front().find('='));
  TransferWords sorted = split_transfer_words(line);
  words.transfer_help = sorted.asks_for_help;
  words.options.insert(words.options.end(), sorted.client_options.begin(), sorted.client_options.end());
  words.command = std::move(sorted.forwarded_words);
}

// After `tunnel` and `dashboard`, --port is the port to listen on.
void parse_tunnel_words(const std::vector<std::string>& line, CommandWords& words) {
  for (std::size_t i = 1; i < line.size(); ++i) {
    if (line[i] == "--") {
      words.program.emplace(line.begin() + static_cast<std::ptrdiff_t>(i) + 1, line.end());
      return;
    }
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

// `help` means --help, and `help cluster add` means `cluster add --help`.
std::vector<std::string> with_help_option(std::vector<std::string> line, std::vector<std::string>& options) {
  if (line.empty() || line[0] != "help") return line;
  if (line.size() == 1) {
    options.emplace_back("--help");
    return {};
  }
  if (subcommand_named(line[1]) == nullptr) return line;
  line.erase(line.begin());
  line.resize(line[0] == "cluster" || line[0] == "tenant" ? std::min<std::size_t>(line.size(), 2) : 1);
  if (line[0] == "cluster" && find_subcommand(line) == nullptr) line.resize(1);
  line.emplace_back("--help");
  return line;
}

CommandWords sort_given_words(int argc, const char* const* argv) {
  CommandWords words;
  int i = 1;
  while (i < argc && is_option(argv[i])) {
    words.options.emplace_back(argv[i]);
    const bool watch = words.options.back() == "--watch";
    const bool with_value = takes_value(argv[i]) || (i + 1 < argc && names_host(argv[i], argv[i + 1]));
    ++i;
    if (with_value && i < argc && (!watch || begins_with_digit(argv[i])))
      words.options.emplace_back(argv[i++]);
  }
  std::vector<std::string> line(argv + i, argv + argc);
  // With --eval there is no subcommand, because a script's first key may be called "status".
  if (!find_last_option(words.options, {"--eval"})) {
    line = with_help_option(std::move(line), words.options);
    words.subcommand = find_subcommand(line, find_last_option(words.options, {"-x", "--stdin"}).has_value());
  }
  if (words.is(SubcommandKind::kStatus)) {
    words.options.insert(words.options.end(), line.begin() + 1, line.end());
  } else if (words.is(SubcommandKind::kEvents)) {
    words.command = split_events_words(line, words.options);
  } else if (words.is(SubcommandKind::kTransfer)) {
    parse_transfer_words(line, words);
  } else if (words.listens()) {
    parse_tunnel_words(line, words);
  } else if (words.is(SubcommandKind::kCluster)) {
    for (const std::string& word : line) (is_option(word) ? words.options : words.command).push_back(word);
  } else {
    words.command.assign(line.begin() + (!line.empty() && line.front() == "--" ? 1 : 0), line.end());
  }
  return words;
}

}  // namespace

CommandWords split_command_line(int argc, const char* const* argv) {
  CommandWords words = sort_given_words(argc, argv);
  words.options = with_watch_values(with_hosts(std::move(words.options)));
  for (std::size_t i = 0; i < words.options.size(); ++i) {
    std::string& option = words.options[i];
    if (option == "-2" || option == "-3") option = "--resp=" + option.substr(1);
    const bool is_endless = option == "-r" && i + 1 < words.options.size() && words.options[i + 1] == "-1";
    const std::string name = is_endless ? "-r -1" : option.substr(0, option.find('='));
    if (words.unsupported_option.empty() && !replacement_of(name).empty()) words.unsupported_option = name;
    if (takes_value(option)) ++i;
  }
  return words;
}

std::string requested_subcommand_help(const CommandWords& words) {
  const std::vector<std::string>& command = words.command;
  // `cluster` begins a command for the server, unless the next word is one that the client implements, such
  // as `apply`.
  const bool is_about_cluster = words.subcommand == nullptr && command.size() == 2 &&
                                equals_ignore_case(command[0], "cluster") &&
                                !find_last_option(words.options, {"--eval"});
  if (words.subcommand == nullptr && !is_about_cluster) return "";
  if (!find_last_option(words.options, {"--help", "-h"}) && !find_last_option(command, {"--help", "-h"}))
    return "";
  return subcommand_help(is_about_cluster ? "cluster" : words.subcommand->name,
                         command.size() > 1 ? command[1] : "");
}

bool is_bare_cluster(const CommandWords& words) {
  return words.command == std::vector<std::string>{"cluster"} &&
         !find_last_option(words.options, {"--eval", "-x", "--stdin"});
}

std::optional<std::size_t> find_last_option(const std::vector<std::string>& options,
                                            std::initializer_list<std::string_view> names) {
  for (std::size_t at = options.size(); at-- > 0;) {
    if (std::count(names.begin(), names.end(), options[at].substr(0, options[at].find('='))) > 0) return at;
  }
  return std::nullopt;
}

bool has_stray_url(const CommandWords& words) {
  std::string_view previous;
  for (const std::string_view word : words.options) {
    const std::size_t equals = word.starts_with('-') ? word.find('=') : std::string_view::npos;
    const bool is_joined = equals != std::string_view::npos;
    const std::string_view name = is_joined ? word.substr(0, equals) : previous;
    const bool may_be_url = name == "-u" || name == "--url" || name == "--pattern";
    if (!may_be_url && is_server_url(is_joined ? word.substr(equals + 1) : word)) return true;
    if (word.starts_with("-u") && is_server_url(word.substr(2))) return true;
    previous = word;
  }
  return !words.command.empty() && is_server_url(words.command.front()) &&
         !find_last_option(words.options, {"--eval"});
}

}  // namespace ringhold::client
