#include "dataserver/backup/backup_job.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/log.h"
#include "common/base/old_levels.h"
#include "common/reactor/disk_share.h"
#include "dataserver/backup/read_back.h"
#include "dataserver/backup/restore.h"
#include "dataserver/store/keyspace/backup_walk.h"
#include "dataserver/store/types/stream/stream_value.h"

namespace ringhold {

BackupJob::BackupJob(World world, Store& store, Options options)
    : world_(world),
      store_(store),
      options_(std::move(options)),
      timer_(world.scheduler.make_timer([this] { go_on(); })) {
  figures_.last_success_s = world.clock.wall_ms() / 1000;
  changes_at_last_ = store.changes();
}

BackupJob::~BackupJob() {
  end_walk();
}

void BackupJob::end_walk() {
  if (std::exchange(is_walking_, false)) store_.backup_walk().end();
}

template <typename Callback>
auto BackupJob::guarded(Callback callback) {
  return guard_.wrap([this, callback, attempt = attempt_](auto&& outcome) {
    if (attempt == attempt_) (this->*callback)(std::forward<decltype(outcome)>(outcome));
  });
}

void BackupJob::start(Pace pace, Done done) {
  if (done) waiting_.push_back(std::move(done));
  if (pace == Pace::kHurry) pace_ = Pace::kHurry;
  if (running()) {
    if (pace == Pace::kHurry && timer_->active()) go_on_soon();
    return;
  }
  pace_ = pace;
  started_ = world_.clock.turn_time();
  begin();
}

void BackupJob::cancel(const Error& why) {
  if (!running() || state_ == State::kNaming) return;
  ++attempt_;
  restart_ = is_reading_ = false;
  fail(why);
}

void BackupJob::grant(std::chrono::microseconds time) {
  // Clients wait for a step.
  constexpr std::chrono::microseconds kGrantMax = std::chrono::milliseconds(500);
  // Short turns leave a paced job enough slices. Their grants would add up while it waits for the disk.
  if (options_.disk_share != nullptr && time < limits::kBusyAfter) return;
  if (running()) granted_ = std::min(granted_ + time, kGrantMax);
}

bool BackupJob::has_time(MonoTime began) const {
  return granted_.count() > 0 && world_.clock.tick() - began < granted_;
}

void BackupJob::spend_time(MonoTime began) {
  granted_ -= std::min(granted_, world_.clock.tick() - began);
}

void BackupJob::begin() {
  ++attempt_;
  restart_ = flushed_ = false;
  state_ = State::kClearing;
  go_on_soon();
}

// In the next turn, after what clients have sent meanwhile.
void BackupJob::go_on_soon() {
  timer_->stop();
  if (std::exchange(soon_, true)) return;
  world_.scheduler.post(guard_.wrap([this] {
    soon_ = false;
    go_on();
  }));
}

void BackupJob::go_on() {
  if (restart_) return restart();
  switch (state_) {
    case State::kClearing:
      return clear_some();
    case State::kSettling:
      return begin_walk();
    case State::kWalking:
      return walk_some();
    case State::kReadingBack:
      return read_back_some();
    default:
      return;
  }
}

// Another job may be walking.
void BackupJob::clear_some() {
  if (!is_store_ready()) {
    if (!store_.backup_walk().is_running()) store_.backup_walk().clear_slice(limits::kBackupClearEntries);
    timer_->start(limits::kBackupPause);
    return;
  }
  create();
}

void BackupJob::create() {
  state_ = State::kCreating;
  if (options_.open_stream) return on_created(options_.open_stream());
  replacement_ = FileReplacement(world_.disk, options_.path);  // a link may lead elsewhere by now
  world_.disk.create_file(replacement_.temporary_path(), guarded(&BackupJob::on_created));
}

void BackupJob::on_created(Result<std::unique_ptr<WritableFile>> file) {
  if (!file) return fail(file.error());
  file_ = std::move(*file);
  begin_walk();
}

void BackupJob::begin_walk() {
  if (!flushed_ && !is_store_ready()) {
    file_.reset();
    return begin();
  }
  if (!flushed_ && options_.is_settled && !options_.is_settled()) {
    state_ = State::kSettling;
    timer_->start(limits::kBackupPause);
    return;
  }
  drop_pending();
  const bool has_more_databases = store_.figures({}).keys != store_.size();
  std::uint32_t version = has_more_databases ? kBackupVersionDatabases : options_.version;
  if (store_.values_level() >= kLevelOfStreams) version = kBackupVersionStreams;
  if (store_.timed_hashes() > 0) version = kBackupVersionFieldDeadlines;
  if (store_.values_level() >= kLevelOfJson) version = kBackupVersionDocuments;
  if (store_.values_level() >= kLevelOfSameResults) version = kBackupVersionActiveTimes;
  static_assert(kValueTypeRows.back().level == kLevelOfJson, "a new type needs a new version of backups");
  writer_.emplace(pending_, version);
  keys_ = set_aside_keys_ = 0;
  next_value_ = 1;
  keys_at_start_ = store_.size();
  if (options_.disk_share != nullptr) options_.disk_share->begin_save();
  if (!flushed_) {
    take_point();
    store_.backup_walk().begin(*this);
    is_walking_ = true;
  }
  writer_->append(pending_, ChunkKind::kHeader, encode_backup_header(header_));
  state_ = State::kWalking;
  walk_some();
}

// --- keys ---

void BackupJob::take_point() {
  point_ = options_.log_time();
  store_.age_keys(point_);
  held_databases_ = store_.held();
  stopped_ = store_.stopped();
  header_ = options_.about();
  header_.software = fmt::format("Ringhold {}", RINGHOLD_VERSION);
  header_.created_ms = static_cast<std::uint64_t>(world_.clock.wall_ms());
  header_.log_time = point_;
  header_.hash_seed = store_.options().seed;
  changes_at_start_ = store_.changes();
  if (options_.on_point) options_.on_point(header_);
}

BackupKey BackupJob::about_key(const Entry& entry, Database database) const {
  const UnixMs deadline = broken("deadline-lost") ? kNoDeadline : entry.deadline();
  return {entry.type(), deadline, entry.idle_s(point_), database, entry.has_field_deadlines()};
}

UnixMs BackupJob::due_at(const Entry& entry, Database database) const {
  if (held_databases_.has(database)) return 0;
  if (stopped_.empty() || !entry.may_be_due(point_)) return store_.due_by(point_);
  return store_.due_by(stopped_.time_of(entry.key(), slot_of(entry.key(), database), point_));
}

bool BackupJob::is_left_out(const Entry& entry, Database database) const {
  return entry.is_due(store_.due_by(point_)) && !held_databases_.has(database) &&
         entry.is_due(due_at(entry, database));
}

VisitResult BackupJob::write_entry(const Entry& entry, Database database) {
  if (is_left_out(entry, database)) return VisitResult::kContinue;
  ++keys_;
  const BackupKey about = about_key(entry, database);
  const bool is_large = expanded_bytes(entry) > limits::backup_part_bytes;
  if (is_large && entry.payload() == Payload::kTable) {
    large_.emplace_back(next_value_++, about, entry, held_, due_at(entry, database));
    return VisitResult::kEnough;
  }
  if (is_large) {
    write_in_parts(entry, about);
    return VisitResult::kEnough;
  }
  encoder_.begin_record(about, entry.key());
  visit_items(
      entry, [this](std::string_view item) { encoder_.item(item); }, due_at(entry, database));
  encoder_.end_record();
  if (encoder_.bytes() >= limits::backup_chunk_bytes) seal_entries();
  return encoder_.empty() ? VisitResult::kEnough : VisitResult::kContinue;
}

void BackupJob::seal_entries() {
  if (encoder_.empty()) return;
  writer_->append(pending_, ChunkKind::kEntries, encoder_.take_entries());
  pile_up();
}

// Keeps bytes that wait for the disk in several pieces, because a single growing one would be copied again
// and again.
void BackupJob::pile_up() {
  if (pending_.size() < limits::kBackupAppendBytes) return;
  piled_bytes_ += pending_.size();
  piled_.push_back(std::move(pending_));
  pending_ = std::string();
  pending_.reserve(limits::kBackupAppendBytes + 2 * limits::backup_chunk_bytes);
}

void BackupJob::drop_pending() {
  pending_.clear();
  piled_.clear();
  piled_bytes_ = 0;
}

// A string of some megabytes, or a packed value under generous limits: too long for a chunk of whole keys,
// and short enough to be written in one go.
void BackupJob::write_in_parts(const Entry& entry, const BackupKey& about) {
  PartWriter parts(next_value_++, about, entry.key());
  // A field stays with its value, a member with its score.
  const std::size_t together = type_row(entry.type()).has_pairs ? 2 : 1;
  std::size_t items = 0;
  visit_items(
      entry,
      [&](std::string_view item) {
        if (items++ % together == 0 && parts.full()) parts.write(*writer_, pending_, /*is_last=*/false);
        parts.item(item);
      },
      due_at(entry, about.database));
  parts.write(*writer_, pending_, /*is_last=*/true);
  pile_up();
}

void BackupJob::write_large() {
  Large& large = large_.front();
  // Key and items together might be longer than a chunk may be.
  if (large.parts.full()) {
    large.parts.write(*writer_, pending_, /*is_last=*/false);
    return pile_up();
  }
  const bool more = large.items.read(limits::backup_chunk_bytes,
                                     [&large](std::string_view item) { large.parts.item(item); });
  large.parts.write(*writer_, pending_, !more);
  if (!more) large_.pop_front();
  pile_up();
}

void BackupJob::set_aside(const Entry& entry, Database database) {
  if (restart_ || is_left_out(entry, database)) return;
  ++set_aside_keys_;
  write_entry(entry, database);
  update_full();
}

void BackupJob::on_flush() {
  flushed_ = !options_.walk_after_flush && store_.size() == 0;
  if (!flushed_) return;
  restart_ = true;
  large_.clear();
  end_walk();
  take_point();
}

// --- the disk ---

void BackupJob::walk_some() {
  if (writing_bytes_ > 0) return;
  // Where nothing is to be written, a turn ends all the same.
  constexpr int kSlicesMax = 80;
  const MonoTime began = world_.clock.tick();
  for (int slices = 0; is_walking_; ++slices) {
    if (!piled_.empty() || slices >= kSlicesMax) {
      // Writes must not come to wait for the room that this takes.
      if (!has_time(began) || piled_bytes_ >= granted_bytes_max()) break;
      is_piled_by_grant_ = true;
    }
    if (!large_.empty()) {
      write_large();
    } else if (!store_.backup_walk().slice(
                   limits::backup_slice_entries,
                   [this](const Entry& entry, Database database) { return write_entry(entry, database); }) &&
               large_.empty()) {
      end_walk();  // not before the last large value is written: FLUSHALL is of interest until then
    }
    if (encoder_.bytes() + pending_.size() > 0 && pace_ == Pace::kGentle) break;
  }
  spend_time(began);
  if (!is_walking_) {
    seal_entries();
    writer_->append(pending_, ChunkKind::kFooter,
                    encode_backup_footer({keys_, writer_->chunks(), writer_->bytes()}));
    state_ = State::kFooter;
  }
  if (state_ == State::kWalking && piled_.empty()) return rest();
  append_pending();
}

void BackupJob::append_pending() {
  const bool is_granted = is_piled_by_grant_;
  std::string bytes;
  if (piled_.empty()) {
    bytes.swap(pending_);
  } else {
    bytes.swap(piled_.front());
    piled_.pop_front();
    if (std::exchange(is_piled_by_grant_, false)) {
      bytes.reserve(piled_bytes_);
      for (; !piled_.empty(); piled_.pop_front()) bytes += piled_.front();
    }
    piled_bytes_ -= bytes.size();
  }
  writing_bytes_ = bytes.size();
  // Old values pile up faster than slices take them away, and writes would soon have to wait.
  const bool is_urgent = full_ || piled_bytes_ + held_ > set_aside_bytes_max() / 4;
  if (options_.disk_share == nullptr || is_urgent || is_granted)
    return file_->append(std::move(bytes), guarded(&BackupJob::on_appended));
  sliced_ = std::move(bytes);
  sliced_at_ = 0;
  append_slice();
}

void BackupJob::append_slice() {
  INVARIANT(options_.disk_share != nullptr);
  if (sliced_at_ == sliced_.size()) {
    std::string().swap(sliced_);
    return on_appended({});
  }
  const std::size_t allowed = options_.disk_share->begin_slice();
  const bool takes_rest = full_ || granted_.count() > 0;
  std::string slice = sliced_.substr(sliced_at_, takes_rest ? limits::kDiskSliceBytesMax : allowed);
  slice_bytes_ = slice.size();
  sliced_at_ += slice_bytes_;
  file_->append_unbuffered(std::move(slice), guarded(&BackupJob::on_slice_appended));
}

void BackupJob::on_slice_appended(const Result<void>& outcome) {
  if (!outcome) return on_appended(outcome);
  end_slice(slice_bytes_, &BackupJob::append_slice);
}

void BackupJob::end_slice(std::size_t bytes, void (BackupJob::*next)()) {
  if (options_.disk_share == nullptr) return (this->*next)();
  options_.disk_share->end_slice(bytes, guard_.wrap([this, next, attempt = attempt_] {
    if (attempt == attempt_) (this->*next)();
  }));
}

void BackupJob::on_appended(const Result<void>& outcome) {
  writing_bytes_ = 0;
  update_full();
  if (restart_) return restart();
  if (!outcome) return fail(outcome.error());
  // Old values are written first, and without a pause.
  if (!piled_.empty()) return append_pending();
  if (state_ == State::kFooter) return pending_.empty() ? sync() : append_pending();
  // Others have had their turn meanwhile.
  if (pace_ == Pace::kHurry) return go_on();
  rest();
}

void BackupJob::rest() {
  if (may_skip_pause()) return go_on_soon();
  timer_->start(limits::kBackupPause);
}

bool BackupJob::may_skip_pause() {
  if (pace_ == Pace::kHurry || full_) return true;
  if (++slices_ < (options_.served ? limits::kBackupSlicesInRow : limits::kBackupSlicesUnwatched))
    return true;
  slices_ = 0;
  if (!options_.served) return false;
  const std::uint64_t served = options_.served();
  return std::exchange(served_before_, served) == served;
}

void BackupJob::sync() {
  if (options_.open_stream) return end({});
  state_ = State::kSyncing;
  if (broken("backup-not-synced")) {
    file_.reset();
    return name();
  }
  file_->sync(guarded(&BackupJob::on_synced));
}

void BackupJob::on_synced(const Result<void>& outcome) {
  if (restart_) return restart();
  if (!outcome) return fail(outcome.error());
  file_.reset();
  std::string().swap(header_.snapshot);  // it may be large
  state_ = State::kReadingBack;
  read_back_ = std::make_unique<ReadBack>(writer_->bytes(), header_.created_ms, options_.check_header);
  read_back_some();
}

void BackupJob::read_back_some() {
  if (is_reading_) return;
  const MonoTime began = world_.clock.tick();
  const int steps_max = pace_ == Pace::kHurry ? limits::kReadBackStepsInHurry : 1;
  for (int steps = 0; steps < steps_max || has_time(began); ++steps) {
    if (read_back_->wants_bytes()) {
      is_reading_ = true;
      std::size_t bytes = limits::backup_read_bytes;
      if (options_.disk_share != nullptr) bytes = std::min(bytes, options_.disk_share->begin_slice());
      if (granted_.count() > 0) bytes = granted_bytes_max();
      spend_time(began);
      return world_.disk.read_range(replacement_.temporary_path(), read_back_->offset(), bytes,
                                    guarded(&BackupJob::on_read));
    }
    if (const Result<void> good = read_back_->step(); !good) {
      ++figures_.unreadable;
      return fail(Error{"a start could not read it: " + good.error().message});
    }
    if (read_back_->is_finished()) return name();
  }
  spend_time(began);
  rest();
}

void BackupJob::on_read(const Result<std::string>& bytes) {
  is_reading_ = bytes.ok();
  if (!bytes) return fail(bytes.error());
  read_back_->give(*bytes);
  end_slice(bytes->size(), &BackupJob::end_read);
}

void BackupJob::end_read() {
  is_reading_ = false;
  read_back_some();
}

// Writing counts as one half, and reading back as the other.
double BackupJob::progress() const {
  const auto share = [](std::uint64_t part, std::uint64_t all) {
    return static_cast<double>(part) / static_cast<double>(std::max<std::uint64_t>(all, 1));
  };
  if (read_back_ != nullptr) return (1 + share(read_back_->offset(), writer_->bytes())) / 2;
  return std::min(1.0, share(keys_, keys_at_start_)) / 2;
}

std::uint64_t BackupJob::handled_bytes() const {
  return (writer_ ? writer_->bytes() : 0) + (read_back_ != nullptr ? read_back_->offset() : 0);
}

void BackupJob::name() {
  state_ = State::kNaming;
  const auto take_place = [this] {
    const auto finish = [this](const Result<void>& outcome) { outcome ? end({}) : fail(outcome.error()); };
    replacement_.commit(guard_.wrap(finish));
  };
  const std::string& path = replacement_.target();
  if (!world_.disk.file_exists(path)) return take_place();
  const auto go_on_anyway = [take_place](const Result<void>& outcome) {
    // A new backup matters more than keeping the previous one.
    if (!outcome) log::warn("cannot keep the previous backup: {}", outcome.error().message);
    take_place();
  };
  world_.disk.link_file(path, path + kPreviousBackupSuffix, guard_.wrap(go_on_anyway));
}

// --- the end ---

void BackupJob::fail(const Error& why) {
  end_walk();
  give_up_work();
  file_.reset();
  state_ = State::kNaming;  // nothing more is written
  figures_.failure = why.message;
  // The next attempt makes this file again: it must not lose it to our removal.
  const Error failure{fmt::format("the backup failed, and the previous one was kept: {}", why.message)};
  world_.disk.remove_file(replacement_.temporary_path(),
                          guard_.wrap([this, failure](const Result<void>& /*outcome*/) { end(failure); }));
}

void BackupJob::restart() {
  log::info("backup {}: all keys were deleted meanwhile; starting again", options_.path);
  file_.reset();
  give_up_work();
  if (!flushed_) return begin();
  restart_ = false;
  ++attempt_;
  create();
}

// Drops what has not reached the file.
void BackupJob::give_up_work() {
  read_back_.reset();
  encoder_.clear();
  large_.clear();
  drop_pending();
  pending_.shrink_to_fit();
  std::string().swap(sliced_);
  writing_bytes_ = 0;
  update_full();
}

void BackupJob::end(const Result<void>& outcome) {
  const auto took = world_.clock.turn_time() - started_;
  figures_.last_duration_s = std::chrono::duration_cast<std::chrono::seconds>(took).count();
  figures_.last_ok = outcome.ok();
  if (outcome.ok()) {
    ++figures_.done;
    figures_.failure.clear();
    figures_.last_success_s = world_.clock.wall_ms() / 1000;
    figures_.bytes = writer_->bytes();
    changes_at_last_ = changes_at_start_;
    if (options_.on_saved) options_.on_saved();
    log::info("backup {}: {} keys, {} bytes, {} keys copied because they changed meanwhile, {} ms",
              options_.path, keys_, writer_->bytes(), set_aside_keys_,
              std::chrono::duration_cast<std::chrono::milliseconds>(took).count());
  } else {
    ++figures_.failed;
    log::error("backup {}: {}", options_.path, outcome.error().message);
  }
  state_ = State::kIdle;
  pace_ = Pace::kGentle;
  granted_ = {};
  is_piled_by_grant_ = false;
  ++attempt_;
  give_up_work();
  for (const Done& done : std::exchange(waiting_, {})) done(outcome);
}

// What is set aside may grow to a tenth of the data, or to the least bound if that is more.
std::size_t BackupJob::set_aside_bytes_max() const {
  return std::max<std::size_t>(store_.memory_limits().backup_set_aside_bytes_min, store_.used_bytes() / 10);
}

std::size_t BackupJob::granted_bytes_max() const {
  return std::min(set_aside_bytes_max() / 2, limits::kDiskSliceBytesMax);
}

void BackupJob::update_full() {
  const std::size_t bound = set_aside_bytes_max();
  const std::size_t aside = pending_.size() + piled_bytes_ + writing_bytes_ + held_;
  const bool was_full = full_;
  full_ = full_ ? aside > bound / 2 : aside > bound;
  if (was_full && !full_ && on_room) world_.scheduler.defer(on_room);
  // The disk is idle only during a pause, which can be cut short.
  if (full_ && !was_full && timer_->active()) go_on_soon();
}

BackupState BackupJob::figures() const {
  BackupState figures = figures_;
  figures.running = running();
  figures.set_aside = set_aside_keys_;
  figures.changes_since = store_.changes() - changes_at_last_;
  if (running()) {
    figures.running_s =
        std::chrono::duration_cast<std::chrono::seconds>(world_.clock.turn_time() - started_).count();
  }
  return figures;
}

}  // namespace ringhold
