#include "dataserver/shard/cache_backups.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "dataserver/backup/restore.h"
#include "dataserver/store/time_step.h"

namespace ringhold {

namespace {

// Null if the backup has none.
Result<TopologyPtr> topology_in(const BackupHeader& header) {
  if (header.topology.empty()) return TopologyPtr();
  Result<Topology> topology = decode_topology(header.topology);
  if (!topology) return Error{"its topology is invalid: " + topology.error().message};
  return std::make_shared<const Topology>(std::move(*topology));
}

// By the wall clock; nullopt if that has gone back since.
std::optional<UnixMs> age_of_backup(const BackupHeader& header, UnixMs now) {
  if (header.created_ms > static_cast<std::uint64_t>(now)) return std::nullopt;
  return now - static_cast<UnixMs>(header.created_ms);
}

constexpr const char* kStopsWithoutSaving = "the server is stopping without a save";

}  // namespace

Result<void> CacheBackups::restore(std::function<std::uint64_t()> commands) {
  if (const Result<void> locked = lock(); !locked) return locked.error();
  if (!world_.disk.file_exists(options_.backup_file)) {
    log::info("{} does not exist yet: starting empty", options_.backup_file);
  } else if (const Result<void> read = read_file(); !read) {
    return read.error();
  }
  BackupJob::Options options;
  options.path = options_.backup_file;
  options.about = [this] { return cache_backup_header(shard_); };
  options.log_time = [this] { return shard_.log_time(); };
  options.served = std::move(commands);
  options.is_settled = [this] { return !shard_.work().is_busy(); };
  options.check_header = [](const BackupHeader& written) -> Result<void> {
    const Result<TopologyPtr> topology = topology_in(written);
    return topology ? Result<void>() : topology.error();
  };
  job_ = std::make_unique<BackupJob>(world_, shard_.store(), std::move(options));
  job_->on_room = [this] { shard_.observers().notify(&ShardObserver::on_capacity); };
  return {};
}

// Two servers with one backup file would overwrite each other's data. If locking is impossible, the server
// starts nevertheless.
Result<void> CacheBackups::lock() {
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

// Before the keys: it says which of them may be evicted, and by which time they expire.
Result<void> CacheBackups::take_header(const BackupHeader& header) {
  if (ShardState::is_cache_state(header.snapshot) && !shard_.state().decode_cache_state(header.snapshot))
    return Error{"its state is invalid"};
  const Result<TopologyPtr> topology = topology_in(header);
  if (!topology) return topology.error();
  remembered_ = *topology;
  // Tenants may have been dropped since.
  if (remembered_ != nullptr) shard_.store().set_tenants(TenantTable::of_users(remembered_->users));
  // If the file is from the future, one of the two clocks is wrong: see ClockSteps.
  const UnixMs now = world_.clock.wall_ms();
  if (header.log_time > now + limits::kClockSkewMax.count())
    shard_.clock().set(header.log_time + age_of_backup(header, now).value_or(0));
  return {};
}

Result<void> CacheBackups::read_file() {
  const std::string& path = options_.backup_file;
  const MonoTime started = world_.clock.now();
  MonoTime logged_at = world_.clock.now();
  const auto log_progress = [&](std::uint64_t bytes, std::uint64_t bytes_total) {
    if (world_.clock.now() - logged_at < limits::kProgressInterval) return;
    logged_at = world_.clock.now();
    log::info("{}: {} of {} MB read ({}%)", path, bytes / 1000000, bytes_total / 1000000,
              bytes * 100 / std::max<std::uint64_t>(bytes_total, 1));
  };
  // Its errors come again below, with advice.
  const Result<BackupHeader> header = read_backup_header(world_.disk, path);
  if (const Result<void> taken = header ? take_header(*header) : Result<void>(); !taken) {
    return Error{fmt::format("the backup {} cannot be used: {}; {}", path, taken.error().message,
                             advice_on_backup(world_.disk, path, {}))};
  }
  Store& store = shard_.store();
  const MemoryLimit& memory = shard_.memory();
  const TimeStep step{.from = shard_.log_time(), .to = world_.clock.wall_ms()};
  const auto summary =
      restore_backup_within({memory.bytes_max(), memory.bound().ceiling(), memory.eviction()}, world_.disk,
                            path, store, step.from, log_progress);
  if (!summary) return summary.error();
  // The file's time was ahead of its own server's clock, too.
  if (step.from > step.to && age_of_backup(summary->header, step.to)) {
    step_time(store, step);
    shard_.clock().on_step(step);
  }
  was_read_ = true;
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
  return {};
}

void CacheBackups::begin() {
  const TopologyPtr remembered = std::exchange(remembered_, nullptr);
  if (remembered != nullptr && shard_.placement().remember(remembered)) backed_up_ = remembered->version;
  if (options_.backup_interval.count() <= 0) return;
  timer_ = world_.scheduler.make_timer([this] {
    if (is_outdated()) job_->start(BackupJob::Pace::kGentle, {});
    timer_->start(options_.backup_interval);
  });
  timer_->start(options_.backup_interval);
}

bool CacheBackups::is_outdated() {
  if (is_closed_) return false;
  const BackupState now = state();
  const bool had_file = was_read_ || now.done > 0;
  if (now.changes_since == 0 && had_file && !world_.disk.file_exists(options_.backup_file))
    shard_.store().note_change();
  return has_unsaved_changes() || !now.failure.empty();
}

void CacheBackups::close() {
  is_closed_ = true;
  job_->cancel(Error{kStopsWithoutSaving});
}

// A new topology counts as a change, so that the next backup has it.
void CacheBackups::on_topology_changed() {
  const TopologyVersion version = shard_.placement().topology().version();
  if (std::exchange(backed_up_, version) != version) shard_.store().note_change();
}

BackupHeader cache_backup_header(LocalShard& shard) {
  BackupHeader header;
  header.shard = shard.placement().shard_name();
  header.snapshot = shard.state().encode_cache_state();
  if (const TopologyPtr& topology = shard.placement().topology().newest(); topology != nullptr) {
    header.cluster = topology->cluster;
    header.topology = encode_topology(*topology);
  }
  return header;
}

BackupState CacheBackups::state() const {
  BackupState state = job_->figures();
  if (state.done == 0 && state.failure.empty()) state.failure = lock_failure_;
  state.keys_loaded = keys_loaded_;
  state.keys_expired = keys_expired_;
  return state;
}

bool CacheBackups::start() {
  if (job_->running() || is_closed_) return false;
  job_->start(BackupJob::Pace::kGentle, {});
  return true;
}

// A backup in progress may have passed the keys that the caller has just changed: then another one follows.
void CacheBackups::save_up_to(std::uint64_t changes, const Guard::Watch& caller, const Done& done) {
  if (is_closed_) {
    return world_.scheduler.defer([caller, done] {
      if (!caller.expired()) done(Error{kStopsWithoutSaving});
    });
  }
  if (!awaited_since_) awaited_since_ = world_.clock.turn_time();
  job_->start(BackupJob::Pace::kHurry, [this, changes, caller, done](const Result<void>& outcome) {
    awaited_since_.reset();
    if (caller.expired()) return;
    outcome.ok() && job_->covered_changes() < changes ? save_up_to(changes, caller, done) : done(outcome);
  });
}

void CacheBackups::report_waits(WaitReport& waits) const {
  if (awaited_since_)
    waits.add(WaitName("snapshot"), *awaited_since_, "SAVE waits for the backup that is being written");
}

// A backup in progress shows an earlier moment, and a disk that is full for a moment gets another chance.
void CacheBackups::finish(const std::function<void()>& done) {
  job_->start(BackupJob::Pace::kHurry, [this, done](const Result<void>& outcome) {
    if (job_->figures().changes_since == 0) {
      done();
    } else if (outcome.ok()) {
      finish(done);
    } else if (--attempts_left_ > 0) {
      retry_timer_ = world_.scheduler.make_timer([this, done] { finish(done); });
      retry_timer_->start(limits::kLastBackupPause);
    } else {
      log::error("the final backup failed: {} changes are lost", job_->figures().changes_since);
      done();
    }
  });
}

}  // namespace ringhold
