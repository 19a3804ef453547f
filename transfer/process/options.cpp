#include "transfer/process/options.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <limits>
#include <utility>
#include <vector>

#include "common/base/log.h"
#include "common/base/nearest_word.h"
#include "common/base/text.h"
#include "common/cli/command_line.h"
#include "common/cli/password.h"
#include "transfer/archive/archive_source.h"
#include "transfer/base/times.h"
#include "transfer/process/option_uses.h"
#include "transfer/redis/redis_commands.h"

namespace ringhold::transfer {

namespace {

struct VerbHelp {
  std::string_view word;
  Verb verb;
  const char* summary;
  const char* places;
  const char* places_help;
  const char* examples;
};

constexpr VerbHelp kVerbs[] = {
    {"backup", Verb::kBackup,
     "Backs up the whole cluster while it serves clients. `backup list DEST` shows which points in time can "
     "be restored. `backup check DEST` is a trial restore that changes nothing.",
     "DEST", "A directory, or s3://BUCKET/PREFIX",
     "  ringhold backup /mnt/backups\n"
     "  ringhold backup s3://bucket/prod --follow --keep 7d\n"
     "  ringhold backup list /mnt/backups\n"
     "  ringhold backup check /mnt/backups\n"},
    {"restore", Verb::kRestore,
     "Restores a backup, at its newest or at an earlier point in time. The cluster may have any number of "
     "shards.",
     "SOURCE", "An archive; or one file (.rh) or data directory for each shard",
     "  ringhold restore /mnt/backups\n"
     "  ringhold restore /mnt/backups --to '5 minutes ago' --replace --dry-run\n"},
    {"undo-flush", Verb::kUndoFlush,
     "Brings back the keys that FLUSHALL, FLUSHDB, --replace or `tenant drop` has deleted. It lists the "
     "flushes that durable shards still keep, and asks first. Keys that were written since the flush stay.",
     "SERVER", "Only if a shard has been removed since: the HOST:PORT of its server, or its data directory",
     "  ringhold undo-flush --list\n"
     "  ringhold undo-flush --flush newest\n"},
    {"import", Verb::kImport, "Loads the keys of a Redis or Valkey.", "SOURCE",
     "An RDB or append-only file, a data directory, redis://HOST:PORT, rediss://HOST:PORT or "
     "redis+sentinel://HOST:PORT,.../NAME",
     "  ringhold import dump.rdb --dry-run\n"
     "  ringhold import redis://old-redis:6379 --follow\n"},
    {"verify", Verb::kVerify, "Compares the cluster with a running Redis or Valkey.", "URL",
     "The source, as for import", "  ringhold verify redis://old-redis:6379\n"},
    {"export", Verb::kExport,
     "Copies the keys into a running Redis or Valkey, or writes an RDB file. Both need Redis 7.0 or later.",
     "TARGET",
     "The file to write, redis://HOST:PORT, rediss://HOST:PORT or redis+sentinel://HOST:PORT,.../NAME",
     "  ringhold export dump.rdb\n"
     "  ringhold export redis://old-redis:6379 --replace --finish --dry-run\n"
     "  ringhold export --abort\n"},
};

// The rarely used options. --help only names them, and --help-all explains them.
constexpr std::string_view kRareOptions =
    "snapshot-every give-up-after no-snapshot force again job forget no-users ttl skip partial cluster shard "
    "allow-cut-end s3-endpoint s3-region s3-credentials s3-host-style s3-kms-key s3-ca source-user "
    "sentinel-password-file source-ca source-cert source-key target-user target-ca target-cert target-key "
    "one-redis-as format no-field-deadlines json work-dir addr ca cert key user config "
    "log-level version help";

std::optional<std::string> variable(const char* name) {
  const char* value = std::getenv(name);
  return value != nullptr && *value != '\0' ? std::optional<std::string>(value) : std::nullopt;
}

// Returns true for HOST:PORT and HOST:PORT/N. A port has at least three digits here, so that a file name may end
// with a time of day.
bool looks_like_address(std::string_view text) {
  constexpr std::uint64_t kLowestPort = 100;
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos || text.find('/') < colon) return false;
  const std::string_view rest = text.substr(colon + 1);
  const std::size_t slash = rest.find('/');
  return parse_uint64(rest.substr(0, slash)).value_or(0) >= kLowestPort &&
         (slash == std::string_view::npos || parse_uint64(rest.substr(slash + 1)));
}

class Parser {
 public:
  explicit Parser(const VerbHelp& help)
      : options_{.program = fmt::format("ringhold {}", help.word)},
        help_(help),
        line_(options_.program, fmt::format("{}\n\nExamples:\n{}", help.summary, help.examples)) {
    request_.verb = help.verb;
    line_.arguments(help.places, request_.places, help.places_help);
    if (help.verb == Verb::kBackup) declare_backup();
    if (help.verb == Verb::kRestore) declare_restore();
    if (help.verb == Verb::kUndoFlush) declare_undo_flush();
    if (help.verb == Verb::kImport) declare_import();
    if (help.verb == Verb::kVerify) declare_verify();
    if (help.verb == Verb::kExport) declare_export();
    declare_common();
    line_.shorten_help(kRareOptions);
  }

  std::variant<Options, int> parse(const std::vector<std::string>& words) {
    std::vector<const char*> arguments;
    arguments.reserve(words.size());
    for (const std::string& word : words) arguments.push_back(word.c_str());
    if (const auto code = line_.parse(static_cast<int>(arguments.size()), arguments.data())) return *code;
    take_second_verb();
    Result<void> good = check_second_verb();
    if (good) good = check_places();
    if (good) good = check_combinations();
    if (good) good = take_passwords();
    if (good) good = check_use();
    if (!good) return line_.usage_error(good.error().message);
    if (replace_) request_.load.existing = Existing::kReplace;
    return std::move(options_);
  }

 private:
  void declare_common() {
    line_.flag("json", options_.json, "Print the outcome as one JSON object");
    options_.work_root = variable("TMPDIR").value_or("/var/tmp");
    line_.text("work-dir", options_.work_root, "Where to keep what does not fit into memory");
    request_.cluster.address = {"127.0.0.1", 9443};
    line_.address("addr", request_.cluster.address, "HOST:PORT of a proxy, or of a server without one");
    line_.text("ca", options_.tls.ca_file, "The cluster's CA certificate");
    line_.text("cert", options_.tls.cert_file, "A certificate with the role admin", IfEmpty::kAccept);
    line_.text("key", options_.tls.key_file, "Its private key", IfEmpty::kAccept);
    line_.text("user", request_.cluster.user, "The user; its password is in RINGHOLD_PASSWORD");
  }

  void declare_period(const std::string& name, std::optional<std::chrono::milliseconds>& target,
                      const std::string& help) {
    line_.each(name, help, [&target](const std::string& text) -> Result<void> {
      const Result<std::chrono::milliseconds> period = parse_duration_with_unit(text);
      if (!period) return period.error();
      if (period->count() == 0) return Error{"must be longer than 0"};
      target = *period;
      return {};
    });
  }

  void declare_archive() {
    line_.each("to",
               "The point in time: '5 minutes ago', '2026-03-01 14:05' (UTC), '2026-03-01 15:05+01:00' or "
               "before-flush; default: the newest",
               [this](const std::string& text) -> Result<void> {
                 request_.to = text;
                 if (equals_ignore_case(text, kBeforeFlush)) return {};
                 const Result<UnixMs> time = parse_time(text, std::numeric_limits<UnixMs>::max() / 2);
                 return time ? Result<void>() : time.error();
               });
    line_.flag("partial", request_.partial,
               "Take each shard as far as it can be read; restore leaves out half-loaded databases");
    line_.text("cluster", request_.cluster_id, "The id of the cluster, if the archive has several");
    line_.text("encryption-key", options_.encryption_key_file,
               "A file with the key of an encrypted archive: openssl rand -base64 32");
    line_.text("s3-endpoint", options_.s3.endpoint, "https://HOST[:PORT] of another service than AWS",
               IfEmpty::kWarn);
    line_.text("s3-region", options_.s3.region, "The bucket's region; else AWS_REGION", IfEmpty::kWarn);
    line_.text("s3-credentials", options_.s3.credentials_file,
               "A file like ~/.aws/credentials; else the AWS_* variables", IfEmpty::kWarn);
    line_.flag("s3-host-style", options_.s3.is_host_style, "Connect to BUCKET.HOST of that service");
    line_.text("s3-kms-key", options_.s3.kms_key, "Have the service encrypt new objects with this KMS key");
    line_.text("s3-ca", options_.s3.ca_file, "The service's CA certificate; else the system's",
               IfEmpty::kWarn);
  }

  void declare_selection() {
    Selection& selection = request_.load.selection;
    line_.each("database", "Only these databases, and renamings: 3,20=4,0=one-redis",
               [&selection](const std::string& text) { return selection.add_databases(text); });
    line_.each("tenant", "Only this tenant; restore also takes another name for it: shop=copy",
               [&selection](const std::string& text) { return selection.set_tenant(text); });
    line_.each("match", "Only keys that match this pattern", [&selection](const std::string& text) {
      return selection.has_match() ? Error{"there can be only one pattern"} : selection.set_match(text);
    });
  }

  void declare_skip() {
    line_.each("skip", "Leave out what does not fit: " + all_incompatibility_names(),
               [this](const std::string& text) { return request_.load.selection.add_skipped(text); });
  }

  void declare_load() {
    LoadRequest& load = request_.load;
    line_.flag("replace", replace_, "First delete the keys of the databases that are loaded");
    line_.choice(
        "merge", load.existing, {{"keep", Existing::kKeep}, {"overwrite", Existing::kOverwrite}},
        "Add to the existing keys without blocking clients, and say what happens to a key that exists");
    declare_selection();
    declare_skip();
    line_.flag("dry-run", load.is_dry_run, "Read the source, say what would happen, and change nothing");
    const bool undoes = request_.verb == Verb::kUndoFlush;
    line_.flag("yes", request_.yes,
               undoes ? "Do not ask; needs --flush if several flushes are listed"
                      : "Do not ask at a terminal before keys are deleted");
    line_.flag("forget", load.forgets,
               undoes ? "Delete the flushed keys for good instead of bringing them back; accepts --flush all"
                      : "With --replace: do not keep the deleted keys for undo-flush");
    line_.flag("again", load.again, "Load even if the same command was completed before");
    line_.flag("abort", request_.abort, "Give up an unfinished restore or import");
    line_.text(
        "job", request_.job,
        "The id of the restore or import to end, if several are unfinished; `ringhold status` shows the ids");
  }

  // Declares the options for connecting to a Redis. `role` is "source" or "target".
  void declare_redis(const std::string& role) {
    line_.text(role + "-user", request_.source_user, "The user at the " + role, IfEmpty::kWarn);
    line_.text(role + "-password-file", source_password_file_,
               fmt::format("A file with its password; else {}", password_variable()), IfEmpty::kWarn);
    line_.text("sentinel-password-file", sentinel_password_file_,
               "A file with the password of the sentinels; else RINGHOLD_SENTINEL_PASSWORD", IfEmpty::kWarn);
    line_.text(role + "-ca", options_.source_tls.ca_file,
               fmt::format("The {}'s CA certificate; else the system's", role), IfEmpty::kWarn);
    line_.text(role + "-cert", options_.source_tls.cert_file, "A certificate to show to the " + role,
               IfEmpty::kWarn);
    line_.text(role + "-key", options_.source_tls.key_file, "Its private key", IfEmpty::kWarn);
  }

  void declare_backup() {
    line_.flag("follow", request_.follow, "Continuous backup: also archive every write, until stopped");
    declare_period("keep", request_.keep, "How long to keep backups, for example 7d");
    declare_period("snapshot-every", request_.snapshot_interval,
                   "How often --follow takes new snapshots (24h)");
    declare_period("give-up-after", request_.give_up_after,
                   "With --follow: exit with 1 if the archive or the cluster fails for this long (5m)");
    line_.flag("no-snapshot", request_.no_snapshot,
               "Take no new snapshots: copy the shards' existing snapshots and logs");
    line_.flag("abort", request_.abort, "Tell the shards that this archive needs no more of their logs");
    line_.flag("force", request_.force,
               "With --abort: also for other archives of that name that no backup writes to");
    declare_archive();
  }

  void declare_restore() {
    declare_load();
    line_.each("shard", "Only the keys of this shard, which `ringhold cluster forget` has given up",
               [this](const std::string& name) {
                 request_.load.selection.set_shard(name);
                 return Result<void>();
               });
    line_.flag("users", request_.users,
               "Bring back the backup's users even if the cluster has its own; none is removed");
    line_.flag(
        "no-users", request_.no_users,
        "Leave out the users and revocations; without SOURCE, clear the warning of an earlier restore");
    declare_ttl();
    declare_archive();
  }

  void declare_ttl() {
    line_.choice("ttl", request_.load.ttl_remaining, {{"absolute", false}, {"remaining", true}},
                 "Whether keys keep their expiry times, or the time to live that they had left");
  }

  void declare_undo_flush() {
    line_.flag("list", request_.list, "Only list the flushes");
    line_.each("flush", "The flush to undo: its number or time as listed, or newest",
               [this](const std::string& text) {
                 request_.flush = text;
                 if (equals_ignore_case(text, kNewestFlush) || text == kAllFlushes || parse_uint64(text))
                   return Result<void>();
                 const Result<UnixMs> time = parse_time(text, std::numeric_limits<UnixMs>::max() / 2);
                 return time ? Result<void>() : time.error();
               });
    line_.flag("partial", request_.partial,
               "Bring back the available keys, even if some shards no longer have theirs");
    declare_load();
    declare_ttl();
  }

  void declare_import() {
    line_.flag("follow", request_.follow, "After the first copy, keep copying the source's writes");
    line_.flag("finish", request_.finish,
               "End an import with --follow once it has caught up, and allow writes");
    line_.flag("force", request_.force, "With --finish: end with what has arrived");
    line_.flag("scan", request_.scan, "Read with SCAN and DUMP, from a source that refuses PSYNC");
    line_.flag("allow-cut-end", request_.allows_cut_end,
               "Take an append-only file that ends within a command");
    declare_load();
    declare_redis("source");
  }

  void declare_verify() {
    declare_selection();
    declare_skip();
    declare_redis("source");
  }

  void declare_export() {
    line_.text("from", request_.from, "An archive or a cache's backup file, in place of the running cluster");
    line_.flag("finish", request_.finish,
               "First close the cluster to clients, so that the export has every acknowledged write");
    line_.flag("abort", request_.abort, "Open the cluster again after --finish, with all its keys");
    line_.text("job", request_.job,
               "With --abort: the id of the export, if there are several; `ringhold status` shows the ids");
    line_.flag("replace", replace_,
               "Overwrite the file, or first empty the Redis's databases that are filled");
    line_.flag("again", request_.load.again,
               "With --replace: overwrite a Redis or file even if it may have newer writes");
    line_.flag("dry-run", request_.load.is_dry_run,
               "Read the keys, say what would happen, and change nothing");
    line_.flag("yes", request_.yes, "Do not ask at a terminal before keys are deleted");
    line_.each(
        "skip",
        "Leave out what the Redis cannot hold: module, field-deadlines, too-large, not-exact, function",
        [this](const std::string& text) { return request_.load.selection.add_skipped(text); });
    line_.choice("format", request_.format,
                 {{"redis", rdb::Dialect::kRedis}, {"valkey", rdb::Dialect::kValkey}},
                 "The server that will load the file; needed for what not every server can hold");
    line_.flag("no-field-deadlines", request_.no_field_deadlines,
               "Leave out the expiry times of hash fields, so that Redis 7.0 loads the file");
    declare_selection();
    line_.each("one-redis-as", "The database in the export for the keys behind --one-redis (0)",
               [this](const std::string& text) -> Result<void> {
                 const std::optional<std::uint64_t> number = parse_uint64(text);
                 if (!number || *number >= kSelectableDatabases)
                   return Error{fmt::format("'{}' is not a number from 0 to 15", printable(text))};
                 request_.one_redis_as = static_cast<std::uint32_t>(*number);
                 return {};
               });
    declare_redis("target");
    declare_archive();
  }

  void take_second_verb() {
    std::vector<std::string>& places = request_.places;
    if (request_.verb != Verb::kBackup || places.empty() || (places[0] != "list" && places[0] != "check"))
      return;
    request_.verb = places[0] == "list" ? Verb::kBackupList : Verb::kBackupCheck;
    places.erase(places.begin());
  }

  // Rejects a mistyped subcommand, so that `backup lst` does not write a backup into a new directory of that
  // name. A word with other letters than the subcommand's, such as "last", is taken as a directory.
  Result<void> check_second_verb() const {
    if (request_.verb != Verb::kBackup || request_.places.empty()) return {};
    const std::string& word = request_.places.front();
    const std::string meant = nearest_word(word, {"list", "check"});
    std::error_code ignored;
    if (meant.empty() || std::filesystem::exists(word, ignored)) return {};
    if (request_.places.size() > 1) return Error{fmt::format("did you mean 'ringhold backup {}'?", meant)};
    if (word.find_first_not_of(meant) != std::string::npos) return {};
    return Error{fmt::format(
        "did you mean 'ringhold backup {} DEST'? To back up into a new directory, write ./{}", meant, word)};
  }

  bool ends_a_load() const { return request_.ends_job(); }
  const char* password_variable() const {
    return request_.verb == Verb::kExport ? "RINGHOLD_TARGET_PASSWORD" : "RINGHOLD_SOURCE_PASSWORD";
  }
  bool has_url() const { return !request_.places.empty() && is_redis_url(request_.places.front()); }

  Result<void> check_places() const {
    const std::vector<std::string>& places = request_.places;
    if (ends_a_load()) return {};
    if (request_.verb == Verb::kUndoFlush) return {};
    if (places.empty() && request_.no_users && !request_.load.is_dry_run) return {};
    if (places.empty()) return Error{fmt::format("{} is missing", help_.places)};
    if (places.size() > 1 && request_.verb != Verb::kRestore)
      return Error{fmt::format("there can be only one {}", help_.places)};
    if (request_.verb == Verb::kVerify && !has_url())
      return Error{"verify compares with a running Redis: name it as redis://HOST:PORT"};
    // The error does not quote the argument, because it may be a mistyped URL with a password.
    if (request_.verb == Verb::kExport && !has_url() && places.front().find("://") != std::string::npos)
      return Error{"the URL must begin with redis://, rediss://, redis+sentinel:// or rediss+sentinel://"};
    if (request_.verb == Verb::kExport && looks_like_address(places.front()))
      return Error{"the target looks like an address: begin it with redis://, or with ./ if it is a file"};
    // The export is written to a temporary file and renamed, which would replace a device node.
    std::error_code ignored;
    if (request_.verb == Verb::kExport && std::filesystem::is_other(places.front(), ignored))
      return Error{fmt::format("{} is a device, pipe or socket; name a file", places.front())};
    return {};
  }

  Result<void> check_combinations() const {
    const Request& r = request_;
    const bool merges = r.load.existing != Existing::kRefuse;
    const bool names_cut = !r.to.empty() || r.partial || !r.cluster_id.empty();
    const bool only_reads = r.verb == Verb::kBackupList || r.verb == Verb::kBackupCheck;
    const bool is_import = r.verb == Verb::kImport;
    const bool is_export = r.verb == Verb::kExport;
    const std::pair<bool, const char*> mistakes[] = {
        {is_export && (r.finish || r.abort) && !r.from.empty(),
         "--finish and --abort act on the running cluster, so they do not go with --from"},
        {is_export && r.load.selection.has_match() && (r.finish || (replace_ && has_url())),
         r.finish ? "--finish would also close the keys that do not match: leave out --finish or --match"
                  : "--replace would also delete the keys that do not match: leave out --replace or --match"},
        {is_export && !r.job.empty() && !r.abort, "--job belongs to --abort"},
        {replace_ && merges, "say --replace or --merge, not both"},
        {replace_ && r.load.selection.has_match() && r.verb != Verb::kExport,
         r.follow ? "--replace would also delete the keys that do not match: leave out --replace or --match"
                  : "--replace would also delete the keys that do not match: say --merge overwrite"},
        {!r.load.selection.shard().empty() && replace_,
         "--replace would also delete the keys of the other shards: say --merge keep"},
        {!r.load.selection.shard().empty() &&
             (!r.load.selection.source_tenant().empty() || equals_ignore_case(r.to, kBeforeFlush)),
         "--shard goes neither with --tenant nor with --to before-flush"},
        {r.abort && (r.follow || r.finish), "--abort goes neither with --follow nor with --finish"},
        {ends_a_load() && r.load.is_dry_run, "--dry-run goes neither with --abort nor with --finish"},
        {r.finish && r.follow, "say --follow or --finish, not both"},
        {r.load.selection.source_tenant() != r.load.selection.target_tenant() &&
             (r.verb != Verb::kRestore || r.users),
         "only restore without --users can give a tenant another name"},
        {r.users && r.no_users, "say --users or --no-users, not both"},
        {!r.job.empty() && !ends_a_load(), "--job belongs to --abort and --finish"},
        {r.users && !r.may_restore_users(), "--users goes with the whole cluster, or with --tenant"},
        {r.force && is_import && !r.finish, "--force belongs to --finish"},
        {r.force && !is_import && !r.abort, "--force belongs to --abort"},
        {r.verb == Verb::kUndoFlush && r.partial && replace_,
         "--replace would delete keys that --partial does not bring back"},
        {r.list && (!r.flush.empty() || r.yes || r.abort),
         "--list goes with none of --flush, --yes and --abort"},
        {r.load.forgets && r.verb != Verb::kUndoFlush && !replace_, "--forget belongs to --replace"},
        {r.load.forgets && r.verb == Verb::kUndoFlush &&
             (replace_ || merges || r.list || r.abort || r.load.selection.has_match()),
         "--forget goes with none of --replace, --merge, --match, --list and --abort"},
        {r.flush == kAllFlushes && !r.load.forgets, "--flush all belongs to --forget"},
        {r.follow && r.scan, "--scan cannot follow: say one of them"},
        {is_import && !ends_a_load() && !has_url() && (r.follow || r.scan),
         "--follow and --scan need a running Redis: name it as redis://HOST:PORT"},
        {only_reads && (r.follow || r.keep || r.snapshot_interval || r.no_snapshot || r.abort),
         "list and check take none of --follow, --keep, --snapshot-every, --no-snapshot and --abort"},
        {(r.verb == Verb::kBackup || r.verb == Verb::kBackupList) && names_cut,
         "--to, --partial and --cluster belong to `backup check`"},
        {r.snapshot_interval && !r.follow, "--snapshot-every belongs to --follow"},
        {r.give_up_after && !r.follow, "--give-up-after belongs to --follow"},
        {r.verb == Verb::kExport && r.from.empty() && names_cut,
         "--to, --partial and --cluster need an archive: name it with --from"},
        {r.verb == Verb::kExport && r.from.empty() && !options_.encryption_key_file.empty(),
         "--encryption-key opens the archive of --from; an exported file is not encrypted"},
        {options_.source_tls.cert_file.empty() != options_.source_tls.key_file.empty(),
         is_export ? "--target-cert and --target-key go together"
                   : "--source-cert and --source-key go together"},
    };
    for (const auto& [is_made, text] : mistakes) {
      if (is_made) return Error{text};
    }
    return {};
  }

  static Result<void> take_password(const std::string& file, const char* name,
                                    std::optional<std::string>& target) {
    if (!target) target = variable(name);
    if (file.empty()) return {};
    Result<std::string> password = read_password_file(file);
    if (!password) return password.error();
    target = std::move(*password);
    return {};
  }

  Result<void> take_passwords() {
    request_.cluster.password = variable("RINGHOLD_PASSWORD");
    if (has_url()) {
      Result<RedisUrl> url = parse_redis_url(request_.places.front());
      if (!url) return url.error();
      // In redis://WORD@HOST, the word is the password, as for redis-cli, unless a password is given elsewhere.
      if (url->has_lone_password && request_.source_user.empty() &&
          (!source_password_file_.empty() || variable(password_variable())))
        url->user = std::exchange(url->password, std::nullopt).value_or("");
      if (request_.source_user.empty()) request_.source_user = url->user;
      request_.source_password = std::move(url->password);
      request_.places.front() = url->text;
      for (const Address& address : url->addresses) options_.source_tls.names.push_back(address.host);
    }
    const Result<void> taken =
        take_password(source_password_file_, password_variable(), request_.source_password);
    return taken ? take_password(sentinel_password_file_, "RINGHOLD_SENTINEL_PASSWORD",
                                 request_.sentinel_password)
                 : taken;
  }

  Result<void> check_use() const {
    Result<void> used = line_.check_use(option_uses(options_), FileOptions::kForThisMode);
    if (!used || !has_url() || ends_a_load()) return used;
    const std::pair<const char*, bool> passwords[] = {
        {password_variable(), request_.source_password.has_value()},
        {"RINGHOLD_SENTINEL_PASSWORD", request_.sentinel_password.has_value()}};
    for (const auto& [name, is_known] : passwords) {
      if (!is_known && std::getenv(name) != nullptr) log::warn("{} is empty, so it is ignored", name);
    }
    return {};
  }

  Options options_;
  Request& request_ = options_.request;
  const VerbHelp& help_;
  CommandLine line_;
  bool replace_ = false;
  std::string source_password_file_;
  std::string sentinel_password_file_;
};

}  // namespace

bool Options::needs_cluster() const {
  return request.verb != Verb::kBackupList && request.verb != Verb::kBackupCheck && request.from.empty();
}

bool Options::needs_work_dir() const {
  return (request.verb == Verb::kImport && !request.abort && !request.finish) ||
         (request.verb == Verb::kExport && request.from.empty() && !request.abort);
}

std::variant<Options, int> parse_options(int argc, char** argv) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  hide_passwords(argc, argv);
  for (const VerbHelp& help : kVerbs) {
    if (!words.empty() && words.front() == help.word) return Parser(help).parse(words);
  }
  CommandLine line("ringhold-transfer",
                   "Carries out `ringhold backup`, `restore`, `undo-flush`, `import`, `verify` and `export`. "
                   "Each has a --help.");
  if (const auto code = line.parse(argc, argv)) return *code;
  return line.usage_error("name one of backup, restore, undo-flush, import, verify and export");
}

}  // namespace ringhold::transfer
