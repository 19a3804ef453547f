#include "dataserver/shard/cache_backups.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "dataserver/backup/restore.h"
#include "dataserver/load/export_jobs.h"
#include "dataserver/replica/cache_users.h"
#include "dataserver/shard/limits.h"
#include "dataserver/store/keyspace/time_step.h"

namespace ringhold {

namespace {

BackupHeader make_header(std::string_view shard_name, std::string state, const TopologyPtr& topology) {
  BackupHeader header;
  header.shard = shard_name;
  header.snapshot = std::move(state);
  if (topology == nullptr) return header;
  header.cluster = topology->cluster;
  header.topology = encode_topology(*topology);
  return header;
}

// Returns the topology in a backup's header, or null if the header has none.
Result<TopologyPtr> topology_in(const BackupHeader& header) {
  if (header.topology.empty()) return TopologyPtr();
  Result<Topology> topology = decode_topology(header.topology);
  if (!topology) return Error{"its topology is invalid: " + topology.error().message};
  return std::make_shared<const Topology>(std::move(*topology));
}

// Returns the age of a backup by the wall clock, or nullopt if the backup seems to be from the future.
std::optional<UnixMs> age_of_backup(const BackupHeader& header, UnixMs now) {
  if (header.created_ms > static_cast<std::uint64_t>(now)) return std::nullopt;
  return now - static_cast<UnixMs>(header.created_ms);
}

// The job of an export stays open after the export has finished.
bool is_job_at_work(const LoadJob& job) {
  return job.is_open() && !(is_export(job.spec) && job.finish.number != 0);
}

constexpr const char* kStopsWithoutSaving = "the server is stopping without a save";

}  // namespace

Result<void> CacheBackups::restore(std::function<std::uint64_t()> commands) {
  if (const Result<void> locked = lock_backup_file(); !locked) return locked.error();
  std::optional<BackupHeader> backup;
  if (world_.disk.file_exists(options_.backup_file)) {
    Result<BackupHeader> read = read_file();
    if (!read) return read.error();
    backup = std::move(*read);
  } else if (const std::string previous =
                 world_.disk.follow_links(options_.backup_file) + kPreviousBackupSuffix;
             world_.disk.file_exists(previous)) {
    // An empty cache would serve its keys as missing, and its second backup would replace their last copy.
    return Error{
        fmt::format("the backup {0} is missing, but the one before it is there: put {0} back, or rename {1} "
                    "to {0}; to start "
                    "empty, move {1} away",
                    options_.backup_file, previous)};
  }
  if (const Result<void> replayed = replay_journal(backup ? &*backup : nullptr); !replayed)
    return replayed.error();
  if (backup)
    own_users_ = own_users_in(*backup, topology() != nullptr ? topology()->users : std::string_view());
  BackupJob::Options options;
  options.path = options_.backup_file;
  options.about = [this] { return make_file_header(); };
  options.on_point = [this](BackupHeader& header) {
    journal_.on_backup_point(header);
    saved_load_commands_ = shard_.state().load_commands();
    is_backup_due_ = false;
  };
  options.on_saved = [this] { journal_.on_backup_saved(); };
  options.log_time = [this] { return shard_.log_time(); };
  options.served = std::move(commands);
  options.is_settled = [this] { return !shard_.work().is_busy() && !journal_.is_deciding(); };
  options.check_header = [](const BackupHeader& written) -> Result<void> {
    const Result<TopologyPtr> topology = topology_in(written);
    return topology ? Result<void>() : topology.error();
  };
  job_ = std::make_unique<BackupJob>(world_, shard_.store(), std::move(options));
  job_->on_room = [this] { shard_.observers().notify(&ShardObserver::on_capacity); };
  if (journal_.bytes() > 0) shard_.store().note_change();
  return {};
}

Result<void> CacheBackups::replay_journal(const BackupHeader* backup) {
  Store& store = shard_.store();
  const std::uint64_t keys = store.size();
  const Result<BackupMark> mark = backup != nullptr ? read_backup_mark(world_.disk, options_.backup_file)
                                                    : Result<BackupMark>(BackupMark{});
  if (!mark) return mark.error();
  Result<void> replayed = journal_.replay(backup, *mark, [this, &store] {
    while (shard_.memory().needs_eviction() && shard_.evict()) {
    }
    while (store.free_slice(limits::free_slice_entries)) {
    }
  });
  if (!replayed) return replayed;
  if (store.size() != keys) {
    log::info("{}: {} keys after the flushes and the moves of slots in its journal", options_.backup_file,
              store.size());
  }
  shard_.state().moves().forget_topology();
  return {};
}

// Locks the backup file, because two servers with the same file would overwrite each other's data. If the
// lock cannot be created at all, the server starts anyway.
Result<void> CacheBackups::lock_backup_file() {
  const std::string& path = options_.backup_file;
  const std::string lock_path = world_.disk.follow_links(path) + ".lock";
  Result<LockAttempt> attempt = world_.disk.lock_file(lock_path);
  if (!attempt) {
    log::warn("cannot lock {}, so a second server could overwrite it: {}", path, attempt.error().message);
    if (!world_.disk.file_exists(lock_path)) lock_failure_ = attempt.error().message;
    return {};
  }
  if (attempt->lock == nullptr) {
    return Error{
        fmt::format("{} is in use by another process{}: stop that one, or give each server its own --backup",
                    path, attempt->holder.empty() ? "" : fmt::format(" ({})", attempt->holder))};
  }
  lock_ = std::move(attempt->lock);
  return {};
}

// Applies a backup's header. This must happen before the keys are read, because the header determines which
// keys may be evicted, and the time against which they expire.
Result<void> CacheBackups::apply_header(const BackupHeader& header) {
  const Result<TopologyPtr> topology = topology_in(header);
  if (!topology) return topology.error();
  const Shard* own = *topology == nullptr ? nullptr : (*topology)->find_shard(header.shard);
  identity_.restore(*topology, own != nullptr ? own->id : Id128{});
  // This call also sets the tenants, some of which may have been deleted since the backup.
  shard_.state().moves().reset(identity_.topology(), identity_.shard());
  if (ShardState::is_cache_state(header.snapshot) &&
      !shard_.state().decode_cache_state(header.snapshot, header.log_time))
    return Error{"its state is invalid"};
  // If the file's time is in the future, either the old or the current clock is wrong. See ClockSteps.
  const UnixMs now = world_.clock.wall_ms();
  if (header.log_time > now + limits::kClockSkewMax.count())
    shard_.clock().set(header.log_time + age_of_backup(header, now).value_or(0));
  return {};
}

Result<BackupHeader> CacheBackups::read_file() {
  const std::string& path = options_.backup_file;
  const MonoTime started = world_.clock.now();
  MonoTime logged_at = world_.clock.now();
  const auto log_progress = [&](std::uint64_t bytes, std::uint64_t bytes_total) {
    if (world_.clock.now() - logged_at < limits::kProgressInterval) return;
    logged_at = world_.clock.now();
    log::info("{}: {} of {} MB read ({}%)", path, bytes / 1000000, bytes_total / 1000000,
              bytes * 100 / std::max<std::uint64_t>(bytes_total, 1));
  };
  // Ignore a read error here. restore_backup_within() reports the same error with advice.
  const Result<BackupHeader> header = read_backup_header(world_.disk, path);
  if (const Result<void> taken = header ? apply_header(*header) : Result<void>(); !taken) {
    return Error{fmt::format("the backup {} cannot be used: {}; {}", path, taken.error().message,
                             advice_on_backup(world_.disk, path, {}))};
  }
  Store& store = shard_.store();
  const MemoryLimit& memory = shard_.memory();
  const TimeStep step{.from = shard_.log_time(), .to = world_.clock.wall_ms()};
  // CONFIG SET may have put the limit below the keys. The flag must be able to get such a server started.
  const MemoryBound bound{larger_limit(memory.bytes_max(), memory.own_bytes()), {}};
  const auto summary = restore_backup_within({bound.bytes_max, bound.ceiling(store), memory.eviction()},
                                             world_.disk, path, store, step.from, log_progress);
  if (!summary) return summary.error();
  // The file's time is in the future, and was also ahead of the wall clock when the file was written. So move
  // the keys' expiry times back to match the wall clock.
  if (step.from > step.to && age_of_backup(summary->header, step.to)) {
    step_time(store, step);
    shard_.clock().on_step(step);
  }
  was_file_read_ = true;
  keys_loaded_ = store.size();
  keys_expired_ = summary->expired;
  const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(world_.clock.now() - started);
  log::info("{}: {} keys restored in {} ms; {} more had expired", path, keys_loaded_, took.count(),
            keys_expired_);
  const std::uint64_t evicted = summary->keys - keys_loaded_ - keys_expired_;
  store.reset_stats();
  store.count_evicted(evicted);
  if (evicted > 0)
    log::warn("{}: {} keys were evicted, because they do not fit into --max-memory", path, evicted);
  return summary->header;
}

void CacheBackups::begin() {
  if (!was_file_read_) log::info("{} does not exist yet: starting empty", options_.backup_file);
  if (const TopologyPtr topology = identity_.topology(); topology != nullptr) {
    const Shard* listed = topology->find_shard_at(shard_.placement().self());
    // Backups of earlier releases may lack the shard's name, so identify the shard by this server's address.
    if (identity_.shard().is_none() && listed != nullptr) identity_.restore(topology, listed->id);
    shard_.placement().remember(topology, identity_.shard());
  }
  if (options_.backup_interval.count() <= 0) return;
  interval_timer_ = world_.scheduler.make_timer([this] {
    is_backup_due_ = is_outdated() && !job_->running();
    tick();
    interval_timer_->start(options_.backup_interval);
  });
  interval_timer_->start(options_.backup_interval);
}

bool CacheBackups::is_due_early() const {
  const std::uint64_t journal_bytes_max = 2 * shard_.store().live_bytes() + limits::kJournalSlackBytes;
  if (!journal_.failure().empty() || journal_.bytes() > journal_bytes_max) return true;
  const LoadJobs& jobs = shard_.state().loader().jobs();
  if (options_.backup_interval.count() <= 0 || std::any_of(jobs.begin(), jobs.end(), is_job_at_work))
    return false;
  const bool has_file = was_file_read_ || job_->figures().done > 0;
  const bool has_loaded_keys = shard_.state().load_commands() != saved_load_commands_;
  if (!journal_.has_arrived_keys() && !has_loaded_keys && (has_file || journal_.bytes() == 0)) return false;
  // Wait until the slot migration has ended or is paused, because one backup at its end is enough.
  const TopologyPtr& topology = identity_.topology();
  return topology == nullptr || topology->wanted.empty() || topology->paused;
}

void CacheBackups::tick() {
  const MonoTime now = world_.clock.turn_time();
  if (is_closed_ || job_->running() || (!is_backup_due_ && (now < next_early_backup_at_ || !is_due_early())))
    return;
  if (shard_.state().moves().hidden_bytes() > limits::kArrivingBytesToWaitFor && journal_.failure().empty())
    return;
  is_backup_due_ = false;
  job_->start(BackupJob::Pace::kGentle, [this, now](const Result<void>& outcome) {
    const MonoTime end = world_.clock.turn_time();
    next_early_backup_at_ =
        end + std::max<MonoTime::duration>(limits::kEarlyBackupRestFactor * (end - now),
                                           outcome ? limits::kEarlyBackupPause : limits::kFailedBackupPause);
  });
}

bool CacheBackups::is_outdated() {
  if (is_closed_) return false;
  const BackupState now = state();
  const bool had_file = was_file_read_ || now.done > 0;
  if (now.changes_since == 0 && had_file && !world_.disk.file_exists(options_.backup_file))
    shard_.store().note_change();
  return has_unsaved_changes() || !now.failure.empty();
}

void CacheBackups::close() {
  is_closed_ = true;
  job_->cancel(Error{kStopsWithoutSaving});
}

BackupHeader CacheBackups::make_file_header() {
  SlotMoves& moves = shard_.state().moves();
  if (moves.hidden_bytes() > limits::kArrivingBytesInBackupMax) moves.give_up_incomplete();
  std::string name = options_.name;
  const TopologyPtr& topology = identity_.topology();
  if (topology != nullptr) {
    const Shard* own = topology->find_shard(identity_.shard());
    name = own != nullptr ? own->name : std::string();
  }
  return make_header(name,
                     cache_state_with_users(own_users_, shard_.state().encode_cache_state(shard_.log_time())),
                     topology);
}

void CacheBackups::set_own_users(const std::string& users) {
  if (std::exchange(own_users_, users) != users) shard_.store().note_change();
}

BackupHeader cache_backup_header(LocalShard& shard) {
  return make_header(shard.placement().shard_name(), shard.state().encode_cache_state(),
                     shard.placement().topology().newest());
}

BackupState CacheBackups::state() const {
  BackupState state = job_->figures();
  if (state.done == 0 && state.failure.empty()) state.failure = lock_failure_;
  if (state.failure.empty()) state.failure = journal_.failure();
  state.keys_loaded = keys_loaded_;
  state.keys_expired = keys_expired_;
  return state;
}

bool CacheBackups::start() {
  if (job_->running() || is_closed_) return false;
  job_->start(BackupJob::Pace::kGentle, {});
  return true;
}

// Writes backups until the file contains the first `changes` changes of the store. A backup that is already
// in progress may miss the caller's latest changes. In that case a second backup follows.
void CacheBackups::save_up_to(std::uint64_t changes, const Guard::Watch& caller, const Done& done) {
  if (is_closed_) {
    return world_.scheduler.defer([caller, done] {
      if (!caller.expired()) done(Error{kStopsWithoutSaving});
    });
  }
  if (!save_waiting_since_) save_waiting_since_ = world_.clock.turn_time();
  job_->start(BackupJob::Pace::kHurry, [this, changes, caller, done](const Result<void>& outcome) {
    save_waiting_since_.reset();
    if (caller.expired()) return;
    outcome.ok() && job_->covered_changes() < changes ? save_up_to(changes, caller, done) : done(outcome);
  });
}

void CacheBackups::report_waits(WaitReport& waits) const {
  if (save_waiting_since_)
    waits.add(WaitName("snapshot"), *save_waiting_since_, "SAVE waits for the backup that is being written");
}

void CacheBackups::finish(const std::function<void()>& done) {
  is_outdated() ? save_final_backup([this, done] { journal_.finish(done); }) : journal_.finish(done);
}

// Writes the final backup. The backup is repeated if it was already in progress and so misses later changes.
// It is also retried after a failure, because the disk may be full only briefly.
void CacheBackups::save_final_backup(const std::function<void()>& done) {
  job_->start(BackupJob::Pace::kHurry, [this, done](const Result<void>& outcome) {
    if (job_->figures().changes_since == 0) {
      done();
    } else if (outcome.ok()) {
      save_final_backup(done);
    } else if (--final_attempts_left_ > 0) {
      retry_timer_ = world_.scheduler.make_timer([this, done] { save_final_backup(done); });
      retry_timer_->start(limits::kLastBackupPause);
    } else {
      log::error("the final backup failed: {} changes are lost", job_->figures().changes_since);
      done();
    }
  });
}

}  // namespace ringhold
