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

// Where `ringhold tunnel` or `ringhold dashboard` listens: at the socket or at the port.
struct TunnelOptions {
  std::string socket;
  std::optional<std::uint16_t> port;
  std::vector<std::string> program;  // `tunnel -- COMMAND`
};

struct ClientOptions {
  Address address{"127.0.0.1", 9443};
  std::string cert_file = "certs/client.crt";  // empty, and key_file too: no certificate is shown
  std::string key_file = "certs/client.key";
  bool names_certificate = false;  // an option or a file of options has chosen these two
  std::string ca_file = "certs/ca.crt";
  std::string server_name;              // --sni
  std::string user;                     // empty, and no password either: none is needed
  std::string password_file;            // empty, and `password` too: ask for it
  std::optional<std::string> password;  // from -a, -u or the environment
  std::optional<RespVersion> version;
  std::uint32_t database = 0;
  std::chrono::milliseconds timeout{5000};
  bool json = false;
  bool csv = false;
  bool raw = false;  // neither of these two: raw unless stdout is a terminal
  bool no_raw = false;
  std::optional<std::string> element_delimiter;  // -d
  std::optional<std::string> reply_delimiter;    // -D
  ColourChoice colour = ColourChoice::kAuto;
  bool latency = false;                               // --latency
  bool scan = false;                                  // --scan
  std::string pattern = "*";                          // ... --pattern
  std::string type;                                   // ... --type; empty: all
  bool bigkeys = false;                               // --bigkeys
  bool memkeys = false;                               // --memkeys
  std::optional<std::uint64_t> samples;               // ... --memkeys-samples
  bool hotkeys = false;                               // --hotkeys
  std::optional<std::chrono::milliseconds> duration;  // ... --duration
  std::uint32_t top = 16;                             // how many keys these two list
  std::string script_file;                            // --eval; `command` has its keys and arguments
  bool stat = false;                                  // --stat
  bool reads_last_argument = false;                   // -x
  std::optional<std::string> stdin_tag;               // -X
  bool stops_at_error = false;                        // -e
  bool pipe = false;                                  // --pipe
  std::uint32_t pipe_timeout_seconds = 30;            // ... --pipe-timeout; 0: none
  std::uint32_t count = 0;                            // of repetitions, PINGs, lines; 0: not given
  std::chrono::milliseconds interval{0};              // between them; 0: not given
  const Subcommand* subcommand = nullptr;             // its words are in `command`
  std::optional<std::chrono::milliseconds> watch;     // `status --watch`
  bool checks = false;                                // `status --check`
  bool waits = false;                                 // `cluster apply --wait`
  bool waits_for_removed = false;                     // ... --wait-removed
  bool applies = false;                               // `cluster balance --apply`
  std::optional<TunnelOptions> tunnel;                // `tunnel` and `dashboard`
  std::vector<std::string> command;                   // empty: from stdin

  bool is(SubcommandKind kind) const { return subcommand != nullptr && subcommand->kind == kind; }
  bool wants_password() const { return !user.empty() || !password_file.empty() || password.has_value(); }
};

// A pause between repetitions: as parse_duration takes it, but never 0.
Result<std::chrono::milliseconds> parse_pause(const std::string& text);

// Either the options, or the exit code of a program that is done: --help and --version were printed (0), or
// what is wrong was (2). For `backup --help` and the like, ringhold-transfer takes over.
std::variant<ClientOptions, int> parse_options(int argc, const char* const* argv);

}  // namespace ringhold::client
