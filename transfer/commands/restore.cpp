// Implements `ringhold restore`, from an archive or from the files of data servers.
#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "common/base/text.h"
#include "transfer/archive/flushes.h"
#include "transfer/archive/newer_flush.h"
#include "transfer/archive/server_files.h"
#include "transfer/base/times.h"
#include "transfer/commands/commands.h"
#include "transfer/commands/lost_shard.h"
#include "transfer/commands/tenants.h"
#include "transfer/commands/undo_flush.h"
#include "transfer/commands/users.h"
#include "transfer/redis/redis_commands.h"

namespace ringhold::transfer {

namespace {

Result<bool> is_archive(Disk& disk, const std::string& place) {
  if (place.find("://") != std::string::npos) return true;
  const Result<PathInfo> path = disk.inspect_path(place);
  if (!path) return path.error();
  if (path->kind == PathInfo::Kind::kMissing) return Error{fmt::format("{} does not exist", place)};
  if (path->kind != PathInfo::Kind::kDirectory) return false;
  // A server's data directory may also contain an archive. The path then means the archive, and its `raft`
  // subfolder means the server's files.
  const Result<PathInfo> index = disk.inspect_path(place + "/index");
  return (index && index->kind == PathInfo::Kind::kDirectory) || !is_data_directory(disk, place);
}

bool is_same_cluster(const Target& target, const Id128& cluster) {
  return target.layout.topology != nullptr ? target.layout.topology->cluster == cluster
                                           : target.shards.front().info.shard == cluster;
}

// Flushes shortly before the chosen one may be part of the same mistake. They only cause a warning, because
// restoring to before them would lose the writes in between.
void warn_of_earlier_flushes(const ArchiveSource& source, Progress& progress) {
  for (const Flush& flush : source.flushes_just_before())
    progress.warn(fmt::format("an earlier flush of {} is not undone; the moment before it is --to {}",
                              describe(flush.databases), format_time(flush.time - 1)));
}

// Tracks the databases that another restore or import had only half loaded at the source's point in time. An
// attempt to restore fails when it finds such databases, and the next attempt may leave them out.
class HalfLoadedDatabases {
 public:
  explicit HalfLoadedDatabases(const Context& context) : context_(context) {}

  DatabaseSet* found() { return &found_; }
  DatabaseSet left_out() const { return left_out_; }
  void apply_to(Selection& selection) {
    selection.leave_out(left_out_);
    wanted_ = selection.sources();
  }

  // Returns true if the restore should be retried without the databases just found. Otherwise it adds any
  // advice and the list of omitted databases to `outcome`.
  bool should_retry(Result<Report>& outcome, const SourceUsers& users) {
    if (outcome && !names_.empty()) outcome->fields.texts("left_out", names_);
    const DatabaseSet found = std::exchange(found_, {});
    if (outcome || !found.any() || !without(wanted_, found).any()) return false;
    if (found.meets(wanted_)) {
      const Request& request = context_.request;
      const std::string name = describe(found & wanted_, users.tenants());
      // In a restore of the whole cluster, one half-loaded tenant must not prevent the recovery of the
      // others.
      const bool affects_only_tenants =
          request.to.empty() && request.load.selection.takes_all() && !found.meets(DatabaseSet::shared());
      if (!request.partial && !affects_only_tenants) {
        outcome =
            Error{fmt::format("{}. To restore all but {}, say --partial", outcome.error().message, name)};
        return false;
      }
      context_.progress.warn(fmt::format("leaving out {}: {}", name, outcome.error().message));
      names_.push_back(name);
    }
    left_out_.add(found);
    return true;
  }

 private:
  const Context& context_;
  DatabaseSet wanted_;
  DatabaseSet found_;
  DatabaseSet left_out_;
  std::vector<std::string> names_;
};

Result<OpenedSource> open_cut(const Context& context, ObjectStore& store, const Target& target, UnixMs moment,
                              std::set<std::string>& damaged, HalfLoadedDatabases& half, SourceUsers& users,
                              const std::optional<LostShard>& lost, UserRestore& logins) {
  CutRequest cut = context.cut();
  cut.lost = lost;
  if (cut.lost && !context.request.load.selection.chooses_databases())
    cut.databases.add(DatabaseSet::for_tenants());
  cut.time = moment;
  cut.damaged = &damaged;
  cut.half_loaded = half.found();
  auto source = open_archive(context, store, cut);
  if (!source) return source.error();
  // The job that is being resumed was started from a flush that the shards keep, and not from the archive.
  // The archive's state for that time may come from a much older backup.
  if (moment != 0 && equals_ignore_case(cut.to, kBeforeFlush) && !(*source)->flushed().any())
    return Error{fmt::format(
        "{} lacks the flush that this restore has begun to undo: give it up with --abort", store.location())};
  OpenedSource opened{.moment = (*source)->cut().time,
                      .moment_by_clock = (*source)->time_by_clock(),
                      .same_if = is_relative_time(cut.to)                   ? SameLoad::kAlways
                                 : equals_ignore_case(cut.to, kBeforeFlush) ? SameLoad::kByFlush
                                                                            : SameLoad::kByMoment,
                      .is_earlier_state = true};
  const bool is_of_target = is_same_cluster(target, (*source)->cluster());
  // Servers that were ahead of their backup's clock have written later expiry times.
  const UnixMs lead = std::max<UnixMs>(opened.moment - opened.moment_by_clock, 0);
  opened.clock = ClockOffset{lead, lead};
  Selection selection = context.request.load.selection;
  const bool has_one_tenant = !selection.source_tenant().empty();
  if (context.request.users || (cut.databases.meets(DatabaseSet::for_tenants()) && (*source)->has_tenants()))
    users = (*source)->read_users();
  if (const Result<void> found = has_one_tenant ? select_source_tenant(users, selection) : Result<void>();
      !found)
    return found.error();
  if (equals_ignore_case(cut.to, kBeforeFlush)) warn_of_earlier_flushes(**source, context.progress);
  // Undoing a FLUSHDB must not roll back what clients have written to the other databases since.
  if (equals_ignore_case(cut.to, kBeforeFlush) && is_of_target &&
      selection.source_tenant() == selection.target_tenant()) {
    const Result<void> newest = moment != 0 ? Result<void>()
                                            : check_no_newer_flush(context.cluster, target.layout, **source,
                                                                   (*source)->databases_for_flushes());
    if (!newest) return newest.error();
    const DatabaseSet flushed = (*source)->flushed();
    if (flushed.any() && flushed != cut.databases) {
      context.progress.say(fmt::format("restoring only what was flushed: {}", describe(flushed)));
      selection.take_only(flushed);
    }
    opened.marks = marks_of_undone(context, target.layout, {opened.moment + 1, flushed});
  }
  if (const Result<void> found = select_restored_tenants(context, users, selection); !found)
    return found.error();
  if (cut.lost) select_lost_shard(*cut.lost, users, target.layout, is_of_target, selection);
  half.apply_to(selection);
  (*source)->want_only(selection.sources());
  opened.scope = {.known_empty = selection.targets(/*with_one_redis=*/true),
                  .has_all_functions = !selection.is_partial()};
  opened.selection = std::move(selection);
  opened.after_check = [&, &archive = **source](const Target& now, const Contents& /*contents*/,
                                                LoadRun::Options& /*run*/) {
    if (users.text().empty()) users = archive.users_seen();
    return logins.read_archive(store, archive, users, is_same_cluster(now, archive.cluster()));
  };
  opened.before_load = [&logins] { return logins.before_keys(); };
  opened.source = std::move(*source);
  return opened;
}

// Opens a flush that the shards have kept, as a fallback for the archive. The shards keep flushes for longer
// than they keep their logs. The fallback applies only if the archive belongs to this cluster and contains no
// later flush.
std::optional<OpenedSource> open_flush_of_shards(const Context& context, ObjectStore& store,
                                                 const Target& target, UnixMs moment) {
  const Request& request = context.request;
  const Selection& selection = request.load.selection;
  if (!equals_ignore_case(request.to, kBeforeFlush) || request.users ||
      selection.source_tenant() != selection.target_tenant())
    return std::nullopt;
  const Result<Catalog> catalog = read_catalog(context.tasks, store);
  std::vector<Id128> clusters = catalog ? catalog->clusters() : std::vector<Id128>();
  std::erase_if(clusters,
                [&](const Id128& one) { return !one.hex().starts_with(to_lower(request.cluster_id)); });
  if (clusters.size() != 1 || !is_same_cluster(target, clusters.front())) return std::nullopt;
  const TenantTable tenants = target.layout.tenants();
  const Tenant* tenant = tenants.find(selection.source_tenant());
  const DatabaseSet wanted = tenant != nullptr ? tenant->all_databases() : selection.sources();
  UnixMs newest = 0;
  for (const Flush& flush : join_flushes(catalog->flushes(clusters.front()))) {
    if (flush.databases.meets(wanted)) newest = flush.time;
  }
  return open_newest_flush(context, target.layout, newest, moment);
}

Result<Report> restore_archive(const Context& context) {
  const Request& request = context.request;
  const Result<std::unique_ptr<ObjectStore>> store = context.open_store(request.places.front());
  if (!store) return store.error();
  LoadRequest load = request.load;
  load.title = "restore " + (*store)->location();
  if (!request.to.empty()) load.options = fmt::format(" --to '{}'", request.to);
  if (!request.cluster_id.empty()) load.options += " --cluster " + request.cluster_id;
  if (request.partial) load.options += " --partial";
  const Result<std::optional<LostShard>> lost = find_lost_shard(context);
  if (!lost) return lost.error();
  // If a shard of that name is lost once more, the command is no repetition.
  if (const std::optional<LostShard>& shard = *lost) load.words = shard->version.text();
  HalfLoadedDatabases half(context);
  // Each retry excludes a damaged snapshot or some half-loaded databases, so the loop ends.
  for (std::set<std::string> damaged;;) {
    const std::size_t known = damaged.size();
    SourceUsers users;
    UserRestore logins(context);
    Result<Report> report =
        load_source(context.cluster, context.progress, load, [&](const Target& target, UnixMs moment) {
          Result<OpenedSource> cut =
              open_cut(context, **store, target, moment, damaged, half, users, *lost, logins);
          std::optional<OpenedSource> kept =
              cut ? std::nullopt : open_flush_of_shards(context, **store, target, moment);
          return kept ? Result<OpenedSource>(std::move(*kept)) : std::move(cut);
        });
    if (damaged.size() == known && !half.should_retry(report, users))
      return logins.after_keys(std::move(report));
  }
}

// A cache records in its backup file and journal that its keys were deleted. If that file is the source,
// --replace would empty the source before reading it.
Result<void> check_files_survive_replace(const Context& context, const Target& target) {
  const auto& is_locked = context.surroundings.is_locked;
  const auto is_durable = [](const TargetShard& shard) { return shard.info.is_durable; };
  if (context.request.load.existing != Existing::kReplace || !is_locked ||
      std::ranges::all_of(target.shards, is_durable))
    return {};
  for (const std::string& place : context.request.places) {
    if (is_locked(context.tasks.world().disk.follow_links(place) + ".lock"))
      return Error{fmt::format(
          "a cache is running on {}, and --replace could empty that file too; nothing was changed. "
          "Restore a copy of the file",
          place)};
  }
  return {};
}

Result<Report> restore_server_files(const Context& context) {
  const Request& request = context.request;
  if (!request.load.selection.shard().empty())
    return Error{
        "--shard needs an archive; of files and data directories, name only those of the lost shard"};
  if (!request.to.empty())
    return Error{"--to needs an archive; a file or a data directory holds only one point in time"};
  LoadRequest load = request.load;
  load.title = "restore " + request.places.front() + (request.places.size() > 1 ? " ..." : "");
  load.options = request.partial ? " --partial" : "";
  for (const std::string& place : request.places) load.words += "\n" + place;
  HalfLoadedDatabases half(context);
  SourceUsers users;
  UserRestore logins(context);
  const auto open = [&](const Target& target, UnixMs /*moment*/) -> Result<OpenedSource> {
    Result<ServerFiles> files =
        open_server_files(context.tasks, request.places, request.partial,
                          without(context.cut().databases, half.left_out()), half.found());
    if (!files) return files.error();
    if (load.ttl_remaining && files->time == 0)
      return Error{"--ttl remaining needs the time of a backup, which a data directory does not have"};
    // With --merge, the files need not cover all shards. A merge deletes nothing, and is the way to bring
    // back a single shard's keys.
    if (!files->missing.empty() && !is_merge(load.existing) && !request.partial)
      return Error{files->missing + ": name one for each shard, or say --partial to do without these keys"};
    if (const Result<void> safe = check_files_survive_replace(context, target); !safe) return safe.error();
    if (!files->missing.empty()) context.progress.warn(files->missing);
    users = files->users;
    Selection selection = load.selection;
    if (const Result<void> found = select_restored_tenants(context, users, selection); !found)
      return found.error();
    half.apply_to(selection);
    if (const Result<void> read = logins.read_files(users); !read) return read.error();
    return OpenedSource{.source = std::move(files->source),
                        .moment = files->time,
                        .moment_by_clock = files->time,
                        .clock = ClockOffset(),
                        .is_earlier_state = true,
                        .selection = std::move(selection),
                        .before_load = [&logins] { return logins.before_keys(); }};
  };
  while (true) {
    Result<Report> report = load_source(context.cluster, context.progress, load, open);
    if (!half.should_retry(report, users)) return logins.after_keys(std::move(report));
  }
}

}  // namespace

Result<Report> run_restore(const Context& context) {
  const Request& request = context.request;
  if (request.abort) return abort_load(context.cluster, context.job());
  if (request.places.empty()) return waive_users(context);
  for (const std::string& place : request.places) {
    if (is_redis_url(place)) return Error{"for a running Redis, use `ringhold import`"};
    const Result<bool> archive = is_archive(context.tasks.world().disk, place);
    if (!archive) return archive.error();
    // Refuse the directory of a running server. Its files change while they are read, and if the server
    // belongs to the target, they would include the restore's own writes.
    const auto& is_locked = context.surroundings.is_locked;
    if (!*archive && is_locked && (is_locked(place + "/lock") || is_locked(place + "/../lock")))
      return Error{fmt::format("a server is running on {}: stop it, or use `ringhold backup`", place)};
    if (!*archive) continue;
    if (request.places.size() == 1) return restore_archive(context);
    return Error{fmt::format("{} is no data directory; an archive is restored by itself", place)};
  }
  return restore_server_files(context);
}

}  // namespace ringhold::transfer
