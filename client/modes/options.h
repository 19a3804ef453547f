// The client's command line.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "client/text/style.h"
#include "client/text/subcommands.h"
#include "common/base/result.h"
#include "common/reactor/address.h"
#include "common/resp/reply_writer.h"

namespace ringhold::client {

// The socket or port on which `ringhold tunnel` or `ringhold dashboard` listens.
struct TunnelOptions {
  std::string socket;
  std::optional<std::uint16_t> port;
  std::vector<std::string> program;  // The command in `tunnel -- COMMAND`.
};

struct ClientOptions {
  Address address{"127.0.0.1", 9443};
  std::string cert_file = "certs/client.crt";  // If this and key_file are empty, no certificate is presented.
  std::string key_file = "certs/client.key";
  bool names_certificate = false;  // True if an option or a configuration file has chosen the certificate.
  std::string ca_file = "certs/ca.crt";
  std::string server_name;  // The value of --sni.
  std::string user;         // Empty if the client does not log in, or logs in as the default user.
  // The file that holds the password. If a user is given without this file or `password`, the client prompts
  // for a password.
  std::string password_file;
  std::optional<std::string> password;  // From -a, -u or the environment.
  std::optional<RespVersion> version;
  std::uint32_t database = 0;
  std::chrono::milliseconds timeout{5000};
  bool json = false;
  bool csv = false;
  bool raw = false;  // Without --raw or --no-raw, output is raw unless stdout is a terminal.
  bool no_raw = false;
  // The value of -d, which separates a reply's elements in raw output.
  std::optional<std::string> element_delimiter;
  std::optional<std::string> reply_delimiter;  // The value of -D, which separates replies in raw output.
  ColourChoice colour = ColourChoice::kAuto;
  bool latency = false;
  bool scan = false;
  std::string pattern = "*";  // The glob pattern of --pattern.
  std::string type;           // The value of --type. Empty means all types.
  bool bigkeys = false;
  bool memkeys = false;
  std::optional<std::uint64_t> samples;  // The value of --memkeys-samples.
  bool hotkeys = false;
  std::optional<std::chrono::milliseconds> duration;  // The value of --duration, for --hotkeys.
  std::uint32_t top = 16;                             // The number of keys that --memkeys and --hotkeys list.
  std::string script_file;  // The script of --eval. `command` has its keys and arguments.
  bool stat = false;
  bool reads_last_argument = false;  // True if -x reads the last argument from stdin.
  // The value of -X. An argument with this text is replaced with stdin.
  std::optional<std::string> stdin_tag;
  bool stops_at_error = false;  // True if -e was given.
  bool pipe = false;
  std::uint32_t pipe_timeout_seconds = 30;         // The value of --pipe-timeout. 0 means no timeout.
  std::uint32_t count = 0;                         // The value of --count, or 0 if it was not given.
  std::chrono::milliseconds interval{0};           // The value of --interval, or 0 if it was not given.
  const Subcommand* subcommand = nullptr;          // The subcommand, or null. Its words are in `command`.
  std::optional<std::chrono::milliseconds> watch;  // The interval of `status --watch`.
  bool checks = false;                             // True for `status --check`.
  bool waits = false;                              // True for `cluster apply --wait`.
  bool waits_for_removed = false;                  // True for `cluster apply --wait-removed`.
  bool applies = false;                            // True for `cluster balance --apply`.
  std::optional<TunnelOptions> tunnel;             // Set for `tunnel` and `dashboard`.
  std::vector<std::string> command;                // If empty, commands are read from stdin.

  bool is(SubcommandKind kind) const { return subcommand != nullptr && subcommand->kind == kind; }
  bool wants_password() const { return !user.empty() || !password_file.empty() || password.has_value(); }
};

// Parses a pause between repetitions like parse_duration(), but refuses 0.
Result<std::chrono::milliseconds> parse_pause(const std::string& text);

// Returns the options, or an exit code if the program should end: 0 after --help or --version, and nonzero
// after an error message. For `backup --help` and similar, it runs ringhold-transfer instead.
std::variant<ClientOptions, int> parse_options(int argc, const char* const* argv);

}  // namespace ringhold::client
