#include "client/text/subcommand_help.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "client/text/subcommands.h"
#include "common/base/nearest_word.h"
#include "common/base/text.h"
#include "common/command/absent_commands.h"
#include "common/command/command_table.h"

namespace ringhold::client {

namespace {

struct HelpTopic {
  std::string_view name;
  std::string_view text;
};

constexpr HelpTopic kHelpTopics[] = {
    {"status", R"(Usage: ringhold status [--check | --watch [SECONDS]] [--json]

Shows the shards, their replicas, and anything that needs attention.

  --check            Print only what needs attention, and exit with 1 if anything does
  --watch [SECONDS]  Refresh until Ctrl-C; by default every second
  --json             Print the status as JSON

Examples:
  ringhold status
  ringhold status --check
)"},
    {"events", R"(Usage: ringhold events [--kind KIND] [--since PERIOD] [--count N] [--follow] [--json]

Lists what has happened in the cluster, and who did it. Times are in UTC.

  --kind KIND     Only flush, leader, server, edit, move, backup, restore, users or config
  --since PERIOD  Only the events of this last period, for example 30m or 2d
  --count N       Only the newest N events; by default 100, or all with --since
  --follow        Keep printing new events until Ctrl-C
  --json          Print one JSON object for each event

Example:
  ringhold events --kind flush --since 2d
)"},
    {"cluster", R"(Usage: ringhold cluster SUBCOMMAND

Shows and changes the topology. Changes need the role admin. Each subcommand has its own --help.

  show            Print the running topology as a servers.json
  plan, apply     Preview or apply a servers.json
  add, remove     Add or remove a shard
  balance         Compute weights that fill the shards evenly
  pause, resume   Pause or resume slot migration
  drain, undrain  Move the leaders off a machine before you stop it
  forget          Give up a removed shard that will never come back

Example:
  ringhold cluster add d db-4:9444 --wait
)"},
    {"cluster show", R"(Usage: ringhold cluster show

Prints the running topology as a servers.json.

Example:
  ringhold cluster show >servers.json
)"},
    {"cluster plan", R"(Usage: ringhold cluster plan FILE [--json]

Shows which slots and keys would move if you applied this servers.json. Nothing is changed.

  --json  Print the plan as JSON

Example:
  ringhold cluster plan servers.json
)"},
    {"cluster apply", R"(Usage: ringhold cluster apply [FILE] [--wait | --wait-removed]

Replaces the proxy's servers.json with FILE, and applies it. - is the standard input.
Without FILE, it applies the file that the proxy has.

  --wait          Wait until all slots have moved
  --wait-removed  Wait until the removed servers can be stopped

Example:
  ringhold cluster apply servers.json --wait
)"},
    {"cluster add", R"(Usage: ringhold cluster add SHARD ADDRESS... [--wait]

Adds a shard with one replica at each ADDRESS. Start its data servers first.
The shard's share of the keys then moves to it, while clients keep working.

  --wait  Wait until all slots have moved

Example:
  ringhold cluster add d db-4:9444 db-5:9444 db-6:9444 --wait
)"},
    {"cluster remove", R"(Usage: ringhold cluster remove SHARD [--wait | --wait-removed]

Moves a shard's keys to the other shards, and then removes the shard.
Keep its data servers running until the keys have moved.

  --wait          Wait until all slots have moved
  --wait-removed  Wait until the removed servers can be stopped

Example:
  ringhold cluster remove d --wait
)"},
    {"cluster balance", R"(Usage: ringhold cluster balance [FILE] [--apply [--wait]]

Prints a servers.json with weights that fill the shards evenly.
It starts from FILE, or from the running topology.

  --apply  Also apply the weights
  --wait   Wait until all slots have moved

Example:
  ringhold cluster balance --apply --wait
)"},
    {"cluster pause", R"(Usage: ringhold cluster pause

Pauses slot migration until `ringhold cluster resume`. Clients keep working.

Example:
  ringhold cluster pause
)"},
    {"cluster resume", R"(Usage: ringhold cluster resume [--wait]

Resumes slot migration after `ringhold cluster pause`.

  --wait  Wait until all slots have moved

Example:
  ringhold cluster resume --wait
)"},
    {"cluster drain", R"(Usage: ringhold cluster drain HOST

Moves all leaders off a machine, a zone or one address, and returns when it is safe to stop.

Example:
  ringhold cluster drain db-2
)"},
    {"cluster undrain", R"(Usage: ringhold cluster undrain HOST

Lets the servers of a drained machine, zone or address become leaders again.

Example:
  ringhold cluster undrain db-2
)"},
    {"cluster forget", R"(Usage: ringhold cluster forget SHARD [SLOTS]

Gives up a shard that you have removed, and that will never come back. Its keys are lost.
Without SLOTS, it only counts the slots and keys at stake. Repeat it with that number of slots to confirm.
Afterwards, `ringhold restore ARCHIVE --shard SHARD --merge keep` brings back only that shard's keys.

Example:
  ringhold cluster forget d
)"},
    {"tenant", R"(Usage: ringhold tenant SUBCOMMAND

A tenant gives an application its own databases, users and quotas. Each subcommand has its own --help.

  add NAME     Add a tenant and its user, and print how to connect
  set NAME     Change a tenant's quotas
  list         List the tenants
  remove NAME  Delete a tenant's users; its keys stay
  drop NAME    Delete the keys of a removed tenant

Example:
  ringhold tenant add shop --memory 2gb
)"},
    {"tenant add", R"(Usage: ringhold tenant add NAME [SETTINGS]

Adds a tenant and a user of the same name, and prints the password and how to connect.

  --memory SIZE      The memory quota, for example 2gb
  --eviction POLICY  What to evict at the quota, for example allkeys-lru
  --rate N           The limit on commands per second
  --clients N        The limit on connections
  --databases LIST   The databases that the tenant can select, for example 0,1

Example:
  ringhold tenant add shop --memory 2gb --rate 20000
)"},
    {"tenant set", R"(Usage: ringhold tenant set NAME SETTINGS

Changes the settings of a tenant. The settings that you leave out keep their values.
A tenant that was removed comes back with its keys, and `ringhold tenant add` then makes its user.
SETTINGS are those that `ringhold tenant add --help` lists.

Example:
  ringhold tenant set shop --memory 4gb
)"},
    {"tenant list", R"(Usage: ringhold tenant list

Lists the tenants with their settings.

Example:
  ringhold tenant list
)"},
    {"tenant remove", R"(Usage: ringhold tenant remove NAME

Deletes the users of a tenant. Its keys stay until `ringhold tenant drop NAME`.

Example:
  ringhold tenant remove shop
)"},
    {"tenant drop", R"(Usage: ringhold tenant drop NAME [--forget]

Deletes the keys of a removed tenant. Durable shards keep them for `ringhold undo-flush`.

  --forget  Do not keep the keys

Example:
  ringhold tenant drop shop
)"},
    {"revoke", R"(Usage: ringhold revoke FILE.crt | sha256:HASH

Revokes a client's certificate at all servers, and closes its connections.

Example:
  ringhold revoke certs/billing.crt
)"},
    {"unrevoke", R"(Usage: ringhold unrevoke FILE.crt | sha256:HASH

Accepts a revoked certificate again. ACL REVOKED lists the hashes.

Example:
  ringhold unrevoke certs/billing.crt
)"},
    {"dashboard", R"(Usage: ringhold dashboard [--port PORT]

Prints a link that opens the dashboard in any browser on this machine, and serves it until Ctrl-C.
Anyone who has the link has your rights.

  --port PORT  The port of the link; by default any free port

Example:
  ringhold dashboard
)"},
    {"tunnel", R"(Usage: ringhold tunnel [--port PORT] -- COMMAND | --socket PATH | --port PORT

Lets programs that cannot use TLS connect to Ringhold.

  -- COMMAND     Run a program with a REDIS_URL that leads through the tunnel
  --socket PATH  Listen on a Unix socket that only you can use
  --port PORT    Listen on 127.0.0.1; without COMMAND, every local process gets your rights

Examples:
  ringhold tunnel -- python app.py
  ringhold tunnel --socket /tmp/ringhold.sock
)"},
};

const HelpTopic* find_help_topic(std::string_view name) {
  const auto* found = std::ranges::find(kHelpTopics, name, &HelpTopic::name);
  return found == std::end(kHelpTopics) ? nullptr : found;
}

// Returns the word in `own` that is most similar to `word`, or an empty string if a server command is more
// similar. Only server commands that begin with `prefix`, such as "cluster|", are compared.
std::string nearest_own_word(const std::string& word, const std::vector<std::string>& own,
                             const std::string& prefix) {
  std::vector<std::string> known = own;
  for (const CommandRow& row : command_rows()) {
    const std::string_view name = row.name;
    if (name.starts_with(prefix)) known.emplace_back(name.substr(prefix.size()));
  }
  const std::string nearest = nearest_word(word, known);
  return std::ranges::count(own, nearest) > 0 ? nearest : "";
}

std::string suggest_verb(const Subcommand& subcommand, const std::string& verb) {
  const std::vector<std::string_view> verbs = split_at(subcommand.words, ' ');
  const std::string prefix = fmt::format("{}|", subcommand.name);
  if (std::ranges::count(verbs, verb) > 0 || !what_is_missing_for(prefix + verb).empty()) return "";
  const std::string nearest = nearest_own_word(verb, {verbs.begin(), verbs.end()}, prefix);
  return nearest.empty() ? "" : fmt::format("{} {}", subcommand.name, nearest);
}

}  // namespace

std::string subcommand_help(std::string_view subcommand, std::string_view verb) {
  const HelpTopic* topic = find_help_topic(fmt::format("{} {}", subcommand, to_lower(verb)));
  if (topic == nullptr) topic = find_help_topic(subcommand);
  if (topic == nullptr) return "";
  return fmt::format("{}\nFor --addr, --cert and the other ways to connect, see ringhold --help.\n",
                     topic->text);
}

std::string suggest_subcommand(std::span<const std::string> words) {
  if (words.empty()) return "";
  const std::string first = to_lower(words[0]);
  if (first == "cluster" || words[0] == "tenant")
    return words.size() > 1 ? suggest_verb(*subcommand_named(first), to_lower(words[1])) : "";
  // The commands of Redis's modules have a dot.
  if (find_row(first) != nullptr || !what_is_missing_for(first).empty() ||
      first.find('.') != std::string::npos)
    return "";
  std::vector<std::string> names;
  for (const Subcommand& subcommand : subcommands()) names.emplace_back(subcommand.name);
  return nearest_own_word(first, names, "");
}

}  // namespace ringhold::client
