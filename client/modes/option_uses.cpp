#include "client/modes/option_uses.h"

#include <unistd.h>

#include <string_view>

#include "client/modes/message_mode.h"
#include "common/base/text.h"

namespace ringhold::client {

namespace {

// The properties of the chosen mode that decide which options the client reads.
struct ClientMode {
  explicit ClientMode(const ClientOptions& options)
      : looks_at_keys(options.scan || options.bigkeys || options.memkeys || options.hotkeys),
        measures(options.latency || options.stat),
        sends_commands(options.subcommand == nullptr && !looks_at_keys && !measures),
        has_command(sends_commands && (!options.command.empty() || !options.script_file.empty())),
        subscribes(has_command && options.script_file.empty() && is_channel_command(options.command)),
        prints_replies((sends_commands && !options.pipe) || options.scan ||
                       options.is(SubcommandKind::kRevocation)) {}

  bool looks_at_keys;
  bool measures;
  bool sends_commands;  // True if it sends the user's commands, from the command line or standard input.
  bool has_command;     // True if a command is on the command line.
  bool subscribes;
  bool prints_replies;
};

bool has_verb(const ClientOptions& options, SubcommandKind kind, std::string_view verb) {
  return options.is(kind) && options.command.size() > 1 && equals_ignore_case(options.command[1], verb);
}

void add_output_uses(const ClientOptions& options, const ClientMode& mode, std::vector<OptionUse>& uses) {
  const bool is_structured = options.json || (options.csv && !options.scan);
  const bool is_raw =
      !is_structured && !options.no_raw && (options.raw || options.csv || isatty(STDOUT_FILENO) != 1);
  const bool listens = options.tunnel.has_value();
  const bool has_plain_replies = (mode.has_command || options.scan) && (is_raw || is_structured);
  uses.insert(
      uses.end(),
      {{"csv"},
       {"json", !listens && !options.is(SubcommandKind::kTenant), "on the output of this subcommand"},
       {"raw delimiter terminator", mode.prints_replies, "in this mode, which prints no replies"},
       {"no-raw", !listens && !options.pipe, "in this mode, which prints no replies"},
       {"delimiter terminator", is_raw, "unless the output is raw, as with --raw"},
       {"delimiter", !options.scan, "with --scan: --terminator sets what follows each key"},
       {"color", options.colour != ColourChoice::kAlways || !has_plain_replies, "on raw, JSON or CSV output"},
       {"color", options.colour != ColourChoice::kAlways || !listens, "on the output of this subcommand"}});
}

void add_repetition_uses(const ClientOptions& options, const ClientMode& mode, std::vector<OptionUse>& uses) {
  const bool repeats = (mode.has_command && !mode.subscribes) || mode.looks_at_keys || mode.measures;
  uses.insert(
      uses.end(),
      {{"count", repeats || options.is(SubcommandKind::kEvents), "here: this is run only once"},
       {"interval", repeats, "here: this is run only once"},
       {"interval", !mode.has_command || options.count > 0, "without --count: the command is run once"},
       {"count interval", !options.duration, "with --duration, which does not scan the keys"}});
}

}  // namespace

std::vector<OptionUse> option_uses(const ClientOptions& options) {
  const ClientMode mode(options);
  const bool has_database = options.database != 0;
  const bool changes_cluster = !has_verb(options, SubcommandKind::kCluster, "show") &&
                               !has_verb(options, SubcommandKind::kCluster, "plan");
  std::vector<OptionUse> uses = {
      {"addr url host port cert key ca sni user pass resp timeout"},
      // These two options are documented as having no effect. They exist only for compatibility with
      // redis-cli.
      {"tls no-auth-warning"},
      // These options choose the mode, or are refused in the wrong mode before this table is read.
      {"latency scan bigkeys memkeys memkeys-samples hotkeys eval stat pipe"},
      {"watch apply check type duration top pipe-timeout stdin-tag"},
      {"password-file", !options.password, "because -a or -u gives a password"},
      {"database", !has_database || !has_verb(options, SubcommandKind::kTenant, "drop"),
       "with 'tenant drop', which deletes all databases of the tenant", IfUnused::kRefuse},
      {"database",
       !has_database || mode.sends_commands || mode.looks_at_keys || options.is(SubcommandKind::kTunnel),
       "in this mode, which is not limited to one database"},
      {"pattern", options.scan || options.memkeys || options.hotkeys,
       "without --scan, --memkeys or --hotkeys"},
      {"wait wait-removed", changes_cluster, "here: nothing is changed"},
      {"stdin", mode.has_command, "with a subcommand", IfUnused::kRefuse},
      {"stop-at-error", mode.sends_commands || options.is(SubcommandKind::kRevocation),
       "in this mode, which runs no commands of yours"},
  };
  add_output_uses(options, mode, uses);
  add_repetition_uses(options, mode, uses);
  return uses;
}

}  // namespace ringhold::client
