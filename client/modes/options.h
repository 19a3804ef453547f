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
  std::string server_name;  // --sni
  std::string user;         // Empty if the client does not log in, or logs in as the default user.
  // If a user is given without this or `password`, the client prompts for a password.
  std::string password_file;
  std::optional<std::string> password;  // From -a, -u or the environment.
  std::optional<RespVersion> version;
  std::uint32_t database = 0;
  std::chrono::milliseconds timeout{5000};
  bool json = false;
  bool csv = false;
  bool raw = false;  // Without --raw or --no-raw, output is raw unless stdout is a terminal.
  bool no_raw = false;
  std::optional<std::string> element_delimiter;  // -d
  std::optional<std::string> reply_delimiter;    // -D
  ColourChoice colour = ColourChoice::kAuto;
  bool latency = false;                               // --latency
  bool scan = false;                                  // --scan
  std::string pattern = "*";                          // --pattern
  std::string type;                                   // --type; empty means all types
  bool bigkeys = false;                               // --bigkeys
  bool memkeys = false;                               // --memkeys
  std::optional<std::uint64_t> samples;               // --memkeys-samples
  bool hotkeys = false;                               // --hotkeys
  std::optional<std::chrono::milliseconds> duration;  // --duration
  std::uint32_t top = 16;                             // --top, for --memkeys and --hotkeys
  std::string script_file;                            // --eval; `command` has its keys and arguments
  bool stat = false;                                  // --stat
  bool reads_last_argument = false;                   // -x
  std::optional<std::string> stdin_tag;               // -X
  bool stops_at_error = false;                        // -e
  bool pipe = false;                                  // --pipe
  std::uint32_t pipe_timeout_seconds = 30;            // --pipe-timeout; 0 means none
  std::uint32_t count = 0;                            // --count; 0 if not given
  std::chrono::milliseconds interval{0};              // --interval; 0 if not given
  const Subcommand* subcommand = nullptr;             // Its words are in `command`.
  std::optional<std::chrono::milliseconds> watch;     // `status --watch`
  bool checks = false;                                // `status --check`
  bool waits = false;                                 // `cluster apply --wait`
  bool waits_for_removed = false;                     // `cluster apply --wait-removed`
  bool applies = false;                               // `cluster balance --apply`
  std::optional<TunnelOptions> tunnel;                // `tunnel` and `dashboard`
  std::vector<std::string> command;                   // If empty, commands are read from stdin.

  bool is(SubcommandKind kind) const { return subcommand != nullptr && subcommand->kind == kind; }
  bool wants_password() const { return !user.empty() || !password_file.empty() || password.has_value(); }
};

// Parses a pause between repetitions like parse_duration(), but refuses 0.
Result<std::chrono::milliseconds> parse_pause(const std::string& text);

// Returns the options, or an exit code if the program should end: 0 after --help or --version, and nonzero
// after an error message. For `backup --help` and similar, it runs ringhold-transfer instead.
std::variant<ClientOptions, int> parse_options(int argc, const char* const* argv);

}  // namespace ringhold::client
