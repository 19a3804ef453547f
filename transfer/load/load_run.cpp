#include "transfer/load/load_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/base/checksum.h"
#include "transfer/load/final_look.h"
#include "transfer/load/job_choice.h"
#include "transfer/load/selection.h"

namespace ringhold::transfer {

namespace {

bool has_run(const TargetShard& shard, std::uint64_t run) {
  return shard.job && shard.job->spec.run == run;
}

LoadMode mode_of(Existing existing) {
  return existing == Existing::kKeep        ? LoadMode::kKeep
         : existing == Existing::kOverwrite ? LoadMode::kOverwrite
                                            : LoadMode::kClose;
}

std::uint64_t draw_token(Cluster& cluster) {
  return cluster.tasks().world().rng.next() | 1U;
}

// Sends LOAD BEGIN to all shards. Returns false if a shard reports that slots are migrating.
Result<bool> begin_everywhere(Cluster& cluster, const Target& target, const LoadSpec& spec,
                              std::uint64_t token) {
  bool is_moving = false;
  const Result<void> begun =
      cluster.tasks().run_all(target.shards.size(), limits::kShardsAtOnce, [&](std::size_t index) {
        const TargetShard& shard = target.shards[index];
        const std::optional<LoadJob>& job = shard.job;
        if (has_run(shard, spec.run) && !job->is_open()) return Result<void>();
        const LoadJob* replaced = find_job(shard.status.jobs, spec.name);
        ShardLink link(cluster, shard.name);
        const Result<ReplyValue> reply = link.call(
            {"LOAD", "BEGIN", shard.name.id, std::to_string(token),
             encode_load_begin({spec, replaced != nullptr ? replaced->token : 0, target.layout.version()})});
        if (!reply) return Result<void>(reply.error());
        if (broken("cleared-before-all-began") && spec.mode == LoadMode::kClose &&
            !has_run(shard, spec.run)) {
          StepWriter clear;
          clear.add_phase(LoadPhase::kLoading);
          spec.databases.for_each([&clear](Database database) { clear.add_clear(database, nullptr); });
          static_cast<void>(link.call({"LOAD", "CLEAR", shard.name.id, clear.take({token, 0, {}})}));
        }
        const bool moves = has_code(*reply, kLoadMoving) || has_code(*reply, "NOSHARD");
        is_moving = is_moving || moves;
        return reply->is_error() && !moves ? Result<void>(explain(*reply, shard.name)) : Result<void>();
      });
  if (!begun) return begun.error();
  return !is_moving;
}

// Aborts the job with this name on the shards where aborting deletes no keys: where the job has not changed
// anything yet, or where it uses --merge. If the job stayed open, it would block slot migrations.
Result<void> abort_where_harmless(Cluster& cluster, std::uint64_t name) {
  const Result<Target> target = survey(cluster, name);
  if (!target) return target.error();
  for (const TargetShard& shard : target->shards) {
    const std::optional<LoadJob>& job = shard.job;
    if (!job || job->spec.name != name || !job->is_open() ||
        (job->closes() && job->phase != LoadPhase::kBegun))
      continue;
    if (Result<void> ended = end_run(cluster, {target->layout, {shard}}, job->spec.run, /*is_done=*/false);
        !ended)
      return ended;
  }
  return {};
}

SlotSet units_to_move(const Target& target, const LoadSpec& spec) {
  const TopologyPtr& topology = target.layout.topology;
  return topology == nullptr ? SlotSet() : units_wanted_elsewhere(*topology) & spec.pinned();
}

Error unfinished_job_error(const LoadSpec& other, std::string_view consequence) {
  if (is_export(other)) return closed_by_export_error(other);
  return Error{
      fmt::format("`ringhold {}` has not ended, and {}: wait for it. If it has stopped, repeat that command, "
                  "or give it up "
                  "with `ringhold {} --abort --job {}`",
                  other.title, consequence, other.title.substr(0, other.title.find(' ')), other.id())};
}

// Waits until none of the job's slots is migrating, and then begins the job. Returns the state of the target
// after all shards have begun.
Result<Target> begin_after_migrations(Cluster& cluster, Progress& progress, const LoadRun::Options& options,
                                      LoadSpec& spec, std::uint64_t token) {
  constexpr auto kLookAgain = std::chrono::milliseconds(250);
  Tasks& tasks = cluster.tasks();
  std::uint32_t left = 0;
  for (MonoTime changed_at = tasks.now(); tasks.now() - changed_at < limits::kShardTimeout;
       tasks.sleep(kLookAgain)) {
    const Result<Target> target = survey(cluster, spec.name);
    if (!target) return target.error();
    if (Result<void> free = LoadRun::check_no_other_job(*target, spec); !free) return free.error();
    if (const Result<void> allowed = LoadRun::check_existing(*target, options); !allowed) {
      static_cast<void>(abort_where_harmless(cluster, spec.name));
      return allowed.error();
    }
    const std::uint32_t moving = static_cast<std::uint32_t>(units_to_move(*target, spec).count());
    if (moving > 0 && left == 0) progress.say("waiting until the slots of a resize have moved");
    if (std::exchange(left, moving) != moving) changed_at = tasks.now();
    if (moving > 0 && target->open_job() == nullptr) continue;
    spec.run = draw_token(cluster);
    if (const LoadJob* open = target->open_job())
      spec.run = (open->spec.run & ~LoadSpec::kRunOwnBits) | (spec.run & LoadSpec::kRunOwnBits);
    const Result<bool> begun = begin_everywhere(cluster, *target, spec, token);
    Result<Target> now = begun && *begun ? survey(cluster, spec.name) : Error{};
    // Ignore shards that were added in the meantime. They own none of the job's slots.
    if (now) {
      std::vector<TargetShard> shards;
      for (const TargetShard& before : target->shards) {
        const auto is_it = [&before](const TargetShard& shard) { return shard.name.id == before.name.id; };
        const auto found = std::find_if(now->shards.begin(), now->shards.end(), is_it);
        if (found != now->shards.end() && has_run(*found, spec.run)) shards.push_back(*found);
      }
      if (shards.size() == target->shards.size()) return Target{target->layout, std::move(shards)};
    }
    const Result<void> withdrawn = abort_where_harmless(cluster, spec.name);
    if (!begun) return begun.error();
    if (!withdrawn) return withdrawn.error();
  }
  const Result<Target> target = survey(cluster, spec.name);
  if (const Result<void> free = target ? LoadRun::check_moves_can_end(*target, spec) : Result<void>(); !free)
    return free.error();
  return Error{"a resize is not getting on, and a load cannot begin during one: see `ringhold status`"};
}

// Fails unless each cache that took part in the ended run still has its keys. A cache saves a job together with
// its keys, so one that has restarted has them all exactly if it still knows that the job is done.
Result<void> check_caches_kept_run(const Target& before, const Result<Target>& after, std::uint64_t run) {
  for (const TargetShard& cache : before.shards) {
    if (cache.info.is_durable || !has_run(cache, run)) continue;
    if (!after) {
      return Error{
          fmt::format("all keys were loaded, but a cache may have lost them since: {}. Repeat the command "
                      "when all shards are up",
                      after.error().message)};
    }
    for (const TargetShard& now : after->shards) {
      if (now.name.id != cache.name.id || now.info.life == cache.info.life) continue;
      if (has_run(now, run) && now.job->phase == LoadPhase::kDone) continue;
      return Error{
          fmt::format("the cache of shard '{}' has restarted, and has lost keys that were loaded: repeat the "
                      "command with --again",
                      cache.name.name)};
    }
  }
  return {};
}

}  // namespace

Result<Target> begin_without_steps(Cluster& cluster, Progress& progress, LoadSpec& spec) {
  return begin_after_migrations(cluster, progress, {.spec = spec, .replaced = spec.databases}, spec,
                                draw_token(cluster));
}

Result<void> run_empty_job(Cluster& cluster, Progress& progress, const std::string& title,
                           LoadRun::Options options) {
  options.spec = {.name = checksum(title), .title = title};
  options.existing = Existing::kKeep;
  const Result<std::unique_ptr<LoadRun>> run = LoadRun::begin(cluster, progress, options);
  const Result<LoadCounts> ended = run ? (*run)->end({}) : run.error();
  return ended ? Result<void>() : ended.error();
}

Result<bool> waive_left_out_users(Cluster& cluster, Progress& progress) {
  const Result<Target> target = survey(cluster);
  if (!target) return target.error();
  const std::string title = "restore --no-users";
  const auto has_work = [name = checksum(title)](const TargetShard& shard) {
    const LoadJob* earlier = find_job(shard.status.jobs, name);
    return shard.status.left_out_users != LeftOutUsers::kNone || (earlier != nullptr && earlier->is_open());
  };
  if (std::ranges::none_of(target->shards, has_work)) return false;
  const Result<void> ended =
      run_empty_job(cluster, progress, title, {.spec = {}, .left_out_users = LeftOutUsers::kNone});
  if (!ended) return ended.error();
  return true;
}

bool is_partly_done(const Target& target) {
  const LoadJob* open = target.open_job();
  return open != nullptr &&
         std::any_of(target.shards.begin(), target.shards.end(), [open](const TargetShard& shard) {
           return has_run(shard, open->spec.run) && shard.job->phase == LoadPhase::kDone;
         });
}

LoadCounts counts_of(const Target& target, std::uint64_t run) {
  LoadCounts sum;
  for (const TargetShard& shard : target.shards) {
    if (!has_run(shard, run)) continue;
    const LoadCounts& counts = shard.job->counts;
    sum = {sum.keys + counts.keys, sum.kept + counts.kept, sum.expired + counts.expired,
           sum.commands + counts.commands};
  }
  return sum;
}

Result<void> LoadRun::check_no_other_job(const Target& target, const LoadSpec& spec) {
  for (const LoadSpec& other : target.all_open_jobs()) {
    if (other.name == spec.name) continue;
    if (other.conflicts_with(spec)) {
      const DatabaseSet both = other.databases & spec.databases;
      return unfinished_job_error(other, "also loads " + (both.any() ? describe(both) : "functions"));
    }
  }
  return {};
}

Result<void> LoadRun::check_moves_can_end(const Target& target, const LoadSpec& spec) {
  const SlotSet moving = units_to_move(target, spec);
  if (moving.none() || target.open_job() != nullptr) return {};
  if (target.layout.topology->paused)
    return Error{"a resize is paused, and a load cannot begin during one: say `ringhold cluster resume`"};
  for (const LoadSpec& other : target.all_open_jobs()) {
    if ((other.pinned() & moving).any())
      return unfinished_job_error(other, "holds up a resize that this load has to wait for");
  }
  return {};
}

Result<void> LoadRun::check_existing(const Target& target, const Options& options) {
  const TenantTable tenants = target.layout.tenants();
  for (const Tenant& tenant : options.tenants) {
    if (tenants.find(tenant.id) == nullptr)
      return Error{fmt::format("tenant '{}' has just been dropped; nothing was changed", tenant.name)};
  }
  DatabaseSet unowned;
  options.spec.databases.for_each([&](Database database) {
    if (!target.layout.has_owner(database)) unowned.add(database);
  });
  if (unowned.any())
    return Error{"databases 1 to 15 are not available yet: start all servers of the cluster first"};
  const bool destroys = options.replaced.any() || options.existing == Existing::kOverwrite;
  if (destroys && options.earlier_runs &&
      !std::ranges::includes(*options.earlier_runs, target.completed_runs(options.spec.databases)))
    return Error{
        "another restore or import has completed in these databases while this one was reading its "
        "source, and clients may have written since; nothing was changed"};
  const DatabaseSet filled = target.in_use(without(options.spec.databases, options.replaced));
  if (is_merge(options.existing) || !filled.any()) return {};
  return Error{
      fmt::format("the cluster has keys in {} by now, which this command was not to delete; nothing was "
                  "changed. Repeat it to see what --replace or --merge would do",
                  describe(filled, tenants))};
}

const LoadJob* LoadRun::resumable(const Target& target, std::uint64_t name) {
  const LoadJob* open = target.open_job();
  if (open == nullptr || open->spec.name != name) return nullptr;
  const SlotSet units = units_of(open->spec.databases);
  for (std::size_t index = 0; index < target.shards.size(); ++index) {
    const TargetShard& shard = target.shards[index];
    if (!has_run(shard, open->spec.run)) {
      const bool is_in_other_run = shard.job && shard.job->is_open();
      if (is_in_other_run || (target.layout.units_of(index) & units).any()) return nullptr;
      continue;
    }
    const LoadJob& job = *shard.job;
    if (job.phase == LoadPhase::kAborted || job.next_step == 0 || !job.error.empty()) return nullptr;
  }
  return open;
}

Result<std::unique_ptr<LoadRun>> LoadRun::begin(Cluster& cluster, Progress& progress,
                                                const Options& options) {
  LoadSpec spec = options.spec;
  spec.mode = mode_of(options.existing);
  const std::uint64_t token = draw_token(cluster);
  Result<Target> target = begin_after_migrations(cluster, progress, options, spec, token);
  if (!target) return target.error();
  // Check for existing keys again, because a client may have written just before the databases were closed.
  if (const Result<void> allowed = check_existing(*target, options); !allowed) {
    static_cast<void>(abort_where_harmless(cluster, spec.name));
    return allowed.error();
  }
  std::unique_ptr<LoadRun> run(new LoadRun(cluster, std::move(*target), std::move(spec), options, token));
  run->clear(options);
  return run;
}

Result<std::unique_ptr<LoadRun>> LoadRun::resume(Cluster& cluster, Target target, const Options& options) {
  const LoadSpec spec = resumable(target, options.spec.name)->spec;
  const std::uint64_t token = draw_token(cluster);
  Target members = target;
  std::erase_if(members.shards, [&spec](const TargetShard& shard) { return !has_run(shard, spec.run); });
  if (const Result<bool> begun = begin_everywhere(cluster, members, spec, token); !begun)
    return begun.error();
  // Read the status again, because the previous process of this job may have sent more keys until LOAD BEGIN
  // displaced it.
  for (TargetShard& shard : target.shards) {
    if (!has_run(shard, spec.run)) continue;
    ShardLink link(cluster, shard.name);
    Result<LoadStatus> status = load_status(link);
    if (!status) return status.error();
    shard.status = std::move(*status);
    target.choose_job(spec.name);
    if (!has_run(shard, spec.run) || shard.job->next_step == 0)
      return Error{fmt::format("shard '{}' has just restarted: repeat the command", shard.name.name)};
  }
  return std::unique_ptr<LoadRun>(new LoadRun(cluster, std::move(target), spec, options, token));
}

LoadRun::LoadRun(Cluster& cluster, Target target, LoadSpec spec, const Options& options, std::uint64_t token)
    : cluster_(cluster), target_(std::move(target)), spec_(std::move(spec)), marks_(options.marks) {
  const std::size_t share = limits::kStepWindowTotalBytes / target_.shards.size();
  const bool merges = spec_.mode != LoadMode::kClose;
  step_bytes_ = std::min(limits::step_bytes / (merges ? limits::kMergeStepDivisor : 1), share / 2);
  window_bytes_ = merges ? 2 * step_bytes_ : std::min(limits::step_window_bytes, share);
  for (std::size_t index = 0; index < target_.shards.size(); ++index) {
    const TargetShard& shard = target_.shards[index];
    ShardFeed::Options feed{.token = token, .life = shard.info.life, .timeout = options.timeout};
    feed.piece_bytes_max = std::clamp<std::uint64_t>(shard.info.value_bytes_max, 1, feed.piece_bytes_max);
    feed.may_leave = (target_.layout.units_of(index) & units_of(spec_.databases)).none();
    if (has_run(shard, spec_.run)) {
      feed.next_step = shard.job->next_step;
      feed.position = shard.job->position;
    }
    feed.has_ended = is_done(index);
    feeds_.push_back(std::make_unique<ShardFeed>(cluster, shard.name, std::move(feed)));
    if (options.left_out_users && !is_done(index)) writer(index).add_left_out_users(*options.left_out_users);
  }
}

bool LoadRun::is_done(std::size_t shard) const {
  return !has_run(target_.shards[shard], spec_.run) || !target_.shards[shard].job->is_open();
}

void LoadRun::clear(const Options& options) {
  // If nothing is lost, tell the shards not to keep a copy for undo-flush. Otherwise they would keep their
  // libraries for every job that loads functions.
  const bool loses_nothing = !options.loses_libraries && !target_.filled(spec_.databases).any() &&
                             std::ranges::none_of(target_.shards, [](const TargetShard& shard) {
                               return shard.cleared_by_job().any();
                             });
  for (std::size_t shard = 0; shard < shards(); ++shard) {
    writer(shard).add_phase(LoadPhase::kLoading);
    // Use the databases of the shard's job, which include the databases that an earlier attempt has filled.
    if (spec_.mode == LoadMode::kClose) {
      target_.shards[shard].job->spec.databases.for_each(
          [&](Database database) { writer(shard).add_clear(database, nullptr); });
      if (options.forgets || loses_nothing)
        writer(shard).add_mark({.kind = FlushMark::Kind::kForgotten, .id = spec_.flush_id()});
    }
    feeds_[shard]->seal({});
  }
}

Result<void> LoadRun::send(std::size_t shard, std::string position) {
  ShardFeed& feed = *feeds_[shard];
  feed.seal(std::move(position));
  cluster_.tasks().yield();
  cluster_.tasks().wait([&] { return feed.unacknowledged_bytes() <= window_bytes_ || feed.error(); });
  return check();
}

Result<void> LoadRun::check() const {
  for (const auto& feed : feeds_) {
    if (feed->error()) return *feed->error();
  }
  return {};
}

bool LoadRun::has_lost_steps() const {
  return std::any_of(feeds_.begin(), feeds_.end(), [](const auto& feed) { return feed->has_lost_steps(); });
}

Result<void> LoadRun::drain() {
  cluster_.tasks().wait([this] {
    return !check() || std::all_of(feeds_.begin(), feeds_.end(),
                                   [](const auto& feed) { return feed->unacknowledged_bytes() == 0; });
  });
  return check();
}

// No shard is told that it is complete before this look, so no other process can end the job without it. Once
// a shard has ended the job, the look has been taken, and clients may have changed the keys.
Result<void> LoadRun::take_final_look(const std::string& position, const Look& look) {
  if (!spec_.databases.any() || is_partly_done(target_)) return {};
  for (std::size_t shard = 0; shard < shards(); ++shard) {
    if (!is_done(shard) && writer(shard).bytes() > 0) feeds_[shard]->seal(position);
  }
  if (Result<void> drained = drain(); !drained) return drained;
  const Result<Target> now = survey(cluster_, spec_.name);
  if (!now) return now.error();
  // An empty batch fails if a shard has lost keys in a restart, or if another process has taken over the job.
  // Either would explain what the survey shows.
  for (std::size_t shard = 0; shard < shards(); ++shard) {
    if (!is_done(shard)) feeds_[shard]->seal(position);
  }
  Result<void> good = drain();
  if (good) good = check_can_serve(*now, spec_);
  return good && look ? look(*now) : good;
}

Result<LoadCounts> LoadRun::end(const std::string& position, const Look& look) {
  if (const Result<void> seen = take_final_look(position, look); !seen) return seen.error();
  for (std::size_t shard = 0; shard < shards(); ++shard) {
    if (is_done(shard)) continue;
    const ShardInfo& info = target_.shards[shard].info;
    for (const ShardMark& one : marks_) {
      if (one.shard == info.shard) writer(shard).add_mark(one.mark);
    }
    writer(shard).add_complete();
    feeds_[shard]->seal(position);
  }
  if (const Result<void> drained = drain(); !drained) return drained.error();
  if (const Result<void> ended = end_run(cluster_, target_, spec_.run, /*is_done=*/true); !ended)
    return ended.error();
  has_ended_ = true;
  const Result<Target> after = survey(cluster_, spec_.name);
  if (const Result<void> kept = check_caches_kept_run(target_, after, spec_.run); !kept) return kept.error();
  // The job has succeeded, even if its statistics cannot be fetched.
  if (!after) {
    counts_warning_ =
        "all keys were loaded, but the shards could not be asked how many, so the counts are shown as 0: " +
        after.error().message;
    return LoadCounts();
  }
  for (const TargetShard& shard : after->shards) {
    if (has_run(shard, spec_.run)) existing_keys_.add(shard.job->existing);
  }
  return counts_of(*after, spec_.run);
}

}  // namespace ringhold::transfer
