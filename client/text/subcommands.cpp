#include "client/text/subcommands.h"

#include <algorithm>

#include "client/text/transfer_words.h"
#include "common/base/text.h"

namespace ringhold::client {

namespace {

constexpr Subcommand kSubcommands[] = {
    {.name = "status",
     .kind = SubcommandKind::kStatus,
     .hint = "[--watch [seconds]]",
     .words = "--check --watch",
     .help = "ringhold [OPTIONS] status [OPTIONS]  shows the cluster; --json prints JSON, --watch keeps "
             "refreshing,\n"
             "                                     --check exits with 1 if something needs attention\n"},
    {.name = "events",
     .kind = SubcommandKind::kEvents,
     .hint = "[--kind kind] [--since time] [--follow]",
     .words = "--count --follow --kind --since",
     .help =
         "ringhold [OPTIONS] events [OPTIONS]  lists what has happened, and who did it; see events --help\n"},
    {.name = "cluster",
     .kind = SubcommandKind::kCluster,
     .words = "add apply balance drain forget pause plan remove resume show undrain",
     .help =
         "ringhold [OPTIONS] cluster plan|apply FILE, add SHARD ADDRESS..., remove SHARD, pause, resume,\n"
         "                   forget SHARD     previews or changes the topology; --wait waits until it is "
         "done\n"
         "ringhold [OPTIONS] cluster balance [FILE]\n"
         "                                     prints weights that fill the shards evenly; --apply sets "
         "them\n"
         "ringhold [OPTIONS] cluster show      prints the running topology as a servers.json\n"
         "ringhold [OPTIONS] cluster drain HOST, undrain HOST\n"
         "                                     moves leaders off a machine, and says when it may be "
         "stopped\n"},
    {.name = "tenant",
     .kind = SubcommandKind::kTenant,
     .needs_admin = true,
     .hint = "<add | set | remove | drop> name | list",
     .words = "add drop list remove set",
     .help =
         "ringhold [OPTIONS] tenant add NAME   gives an application a Redis of its own; see tenant --help\n"},
    {.name = "revoke",
     .kind = SubcommandKind::kRevocation,
     .needs_admin = true,
     .hint = "file.crt",
     .help = "ringhold [OPTIONS] revoke FILE.crt   revokes a client's certificate\n"},
    {.name = "unrevoke",
     .kind = SubcommandKind::kRevocation,
     .needs_admin = true,
     .hint = "file.crt",
     .help = "ringhold [OPTIONS] unrevoke FILE.crt accepts the certificate again\n"},
    {.name = "dashboard",
     .kind = SubcommandKind::kDashboard,
     .help = "ringhold [OPTIONS] dashboard         prints a link to the dashboard for any browser on this "
             "machine;\n"
             "                                     --port PORT after it chooses the link's port\n"},
    {.name = "tunnel",
     .kind = SubcommandKind::kTunnel,
     .help = "ringhold [OPTIONS] tunnel -- COMMAND runs a program with a REDIS_URL that needs no TLS\n"
             "ringhold [OPTIONS] tunnel --socket PATH, or --port PORT (on 127.0.0.1)\n"
             "                                     lets programs without TLS on this machine reach --addr\n"},
    {.name = "backup",
     .kind = SubcommandKind::kTransfer,
     .needs_admin = true,
     .hint = "<dir | s3://bucket> [--help]",
     .help = "ringhold backup DIR|s3://BUCKET      backs up the cluster; with --follow, "
             "continuously\n"},
    {.name = "restore",
     .kind = SubcommandKind::kTransfer,
     .needs_admin = true,
     .help = "ringhold restore DIR|s3://BUCKET     restores a backup; with --to, at a given point in time\n"},
    {.name = "undo-flush",
     .kind = SubcommandKind::kTransfer,
     .needs_admin = true,
     .hint = "[--help]",
     .help = "ringhold undo-flush                  brings back the keys of a FLUSHALL or FLUSHDB of the last "
             "day\n"},
    {.name = "import",
     .kind = SubcommandKind::kTransfer,
     .needs_admin = true,
     .hint = "<file | redis://host> [--help]",
     .help = "ringhold import FILE|redis://HOST    copies the keys of an RDB or AOF file, or of a running "
             "Redis\n"},
    {.name = "verify",
     .kind = SubcommandKind::kTransfer,
     .needs_admin = true,
     .hint = "redis://host [--help]",
     .help = "ringhold verify redis://HOST         compares the cluster with a Redis, key by key\n"},
    {.name = "export",
     .kind = SubcommandKind::kTransfer,
     .needs_admin = true,
     .hint = "<file | redis://host> [--help]",
     .help =
         "ringhold export FILE|redis://HOST    copies the keys into an RDB file, or into a running Redis\n"},
};

}  // namespace

std::span<const Subcommand> subcommands() {
  return kSubcommands;
}

const Subcommand* subcommand_named(std::string_view name) {
  for (const Subcommand& subcommand : kSubcommands) {
    if (subcommand.name == name) return &subcommand;
  }
  return nullptr;
}

const Subcommand* find_subcommand(std::span<const std::string> words, bool lacks_last_word) {
  if (words.empty()) return nullptr;
  if (equals_ignore_case(words[0], "cluster")) {
    const Subcommand* cluster = subcommand_named("cluster");
    const std::vector<std::string_view> verbs = split_at(cluster->words, ' ');
    return words.size() > 1 && std::count(verbs.begin(), verbs.end(), to_lower(words[1])) > 0 ? cluster
                                                                                              : nullptr;
  }
  if (words[0] == "events" && words.size() > 1 && !words[1].starts_with('-'))
    return nullptr;  // The words are the server's command and not the subcommand, as in `events COUNT 5`.
  return is_restore_of_redis(words, lacks_last_word) ? nullptr : subcommand_named(words[0]);
}

}  // namespace ringhold::client
