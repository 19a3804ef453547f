#include "dataserver/backup/journal.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/bug.h"
#include "common/base/byte_buffer.h"
#include "common/base/log.h"
#include "common/wire/codec.h"

namespace ringhold {

namespace {

// The longest time that one write of the journal may take. The reply to a flush waits for this write.
constexpr std::chrono::seconds kJournalWriteTimeout{10};
// The maximum number of backups that a segment's header lists. Only a series of failed backups reaches this
// limit. The oldest failed backups are then dropped from the list, because only a recent backup can have
// replaced the backup file.
constexpr std::size_t kJournalBackupsMax = 16;

}  // namespace

Journal::Journal(const World& world, const std::string& backup_file)
    : world_(world),
      backup_file_(world.disk.follow_links(backup_file)),
      directory_(directory_of_backup(backup_file_)),
      write_timer_(world.scheduler.make_timer([this] {
        fail(Error{fmt::format("the disk has not written {} within {} s", batches_.front().path,
                               kJournalWriteTimeout.count())});
      })) {}

Result<void> Journal::open(const BackupHeader* backup, const TakeJournalRecord& take) {
  backups_ = {backup == nullptr ? BackupId{} : id_of_backup(*backup)};
  // A missing directory is not an error here. It is reported when the first backup fails.
  const Result<JournalSegments> paths = find_journal_segments(world_.disk, backup_file_);
  if (!paths) return paths.error();
  for (const auto& [number, path] : *paths) {
    next_segment_number_ = number + 1;
    const Result<std::optional<Segment>> read = read_segment(path, take);
    if (!read) return read.error();
    const std::optional<Segment>& segment = *read;
    if (segment) {
      segments_.push_back(*segment);
    } else if (backup != nullptr) {
      remove_segment_file(path);
    } else {
      log::warn(
          "ignoring {}, whose backup is missing: to get its keys back, stop this server and put that file in "
          "place",
          path);
    }
  }
  has_files_ = backup != nullptr || !segments_.empty();
  return {};
}

Result<void> Journal::read_again(const TakeJournalRecord& take) {
  for (const Segment& segment : segments_) {
    if (const auto read = read_segment(segment.path, take); !read) return read.error();
  }
  return {};
}

Result<std::optional<Journal::Segment>> Journal::read_segment(const std::string& path,
                                                              const TakeJournalRecord& take) {
  Result<std::unique_ptr<ReadableFile>> file = world_.disk.open_file(path);
  if (!file) return file.error();
  const Result<bool> continues = read_journal_segment(**file, backups_.front(), take);
  if (continues) return *continues ? std::optional(Segment{path, (*file)->size()}) : std::nullopt;
  return Error{
      fmt::format("the journal {} cannot be used: {}; to go on, move it away: keys that were flushed since "
                  "the last backup then "
                  "come back, and keys that have arrived from other shards are missing",
                  path, continues.error().message)};
}

std::uint64_t Journal::bytes() const {
  std::uint64_t sum = 0;
  for (const Segment& segment : segments_) sum += segment.bytes;
  return sum;
}

void Journal::append(std::string_view record) {
  if (drops_records_) return;
  if (!std::exchange(has_new_segment_, true)) {
    segments_.push_back({backup_file_ + kJournalSuffix + std::to_string(next_segment_number_++)});
    batches_.push_back({segments_.back().path, encode_journal_head(backups_)});
    if (batches_.size() == 1) world_.scheduler.defer(write_guard_.wrap([this] { begin_next_write(); }));
  } else if (batches_.empty()) {
    batches_.push_back({segments_.back().path, std::nullopt});
    world_.scheduler.defer(write_guard_.wrap([this] { begin_next_write(); }));
  } else if (batches_.size() == 1 && write_timer_->active()) {
    batches_.push_back({segments_.back().path, std::nullopt});
  }
  batches_.back().records.emplace_back(record);
  segments_.back().bytes += record.size();
}

void Journal::mark_backup_file(BackupMark mark, std::string instead) {
  if (drops_records_) return;
  batches_.back().mark = mark;
  batches_.back().instead_of_mark = std::move(instead);
}

std::vector<BackupId> Journal::unplaced_backups() const {
  return {backups_.begin() + (backups_.front() == BackupId{} ? 0 : 1), backups_.end()};
}

void Journal::when_synced(Done done) {
  if (failure_.empty() && !batches_.empty()) return batches_.back().waiting.push_back(std::move(done));
  const Result<void> outcome = failure_.empty() ? Result<void>() : Error{failure_};
  world_.scheduler.defer(guard_.wrap([done = std::move(done), outcome] { done(outcome); }));
}

// --- the disk ---

DiskDone Journal::on_success(std::function<void()> next) {
  return write_guard_.wrap([this, next = std::move(next)](const Result<void>& outcome) {
    outcome ? next() : fail(outcome.error());
  });
}

void Journal::begin_next_write() {
  if (batches_.empty()) return;
  write_timer_->start(kJournalWriteTimeout);
  if (!batches_.front().head) return write_batch();
  world_.disk.create_file(batches_.front().path,
                          write_guard_.wrap([this](Result<std::unique_ptr<WritableFile>> file) {
                            if (!file) return fail(file.error());
                            file_ = std::move(*file);
                            offset_ = 0;
                            has_files_ = true;
                            write_batch();
                          }));
}

void Journal::write_batch() {
  Batch& batch = batches_.front();
  if (batch.head && offset_ == 0) batch.records.insert(batch.records.begin(), *batch.head);
  std::string frame = encode_journal_frame(offset_, std::exchange(batch.records, {}));
  offset_ += frame.size();
  file_->append(std::move(frame), on_success([this] {
                  broken("journal-not-synced") ? on_batch_synced()
                                               : file_->sync(on_success([this] { write_mark(); }));
                }));
}

// The mark follows its record, so the file never names a record that a crash has torn.
void Journal::write_mark() {
  if (batches_.front().mark == 0 || !world_.disk.file_exists(backup_file_)) return sync_names();
  const DiskDone on_written = write_guard_.wrap([this](const Result<void>& outcome) {
    marked_file_.reset();
    outcome ? sync_names() : on_mark_failed(outcome.error());
  });
  world_.disk.open_for_update(
      backup_file_, write_guard_.wrap([this, on_written](Result<std::unique_ptr<WritableFile>> file) {
        if (!file) return on_mark_failed(file.error());
        marked_file_ = std::move(*file);
        ByteBuffer bytes;
        WireWriter(bytes).u32(batches_.front().mark);
        marked_file_->write_synced(kBackupMarkOffset, SharedBytes(std::string(bytes.view())), on_written);
      }));
}

void Journal::on_mark_failed(const Error& why) {
  log::warn("{}; a flush will also apply to a copy that is put in its place before the next backup",
            why.message);
  Batch& batch = batches_.front();
  batch.mark = 0;
  batch.records = {std::move(batch.instead_of_mark)};
  write_batch();
}

// A new segment needs a durable name. So does a new backup, if the mark has reached it in the middle of its
// rename.
void Journal::sync_names() {
  if (!batches_.front().head && batches_.front().mark == 0) return on_batch_synced();
  world_.disk.sync_directory(directory_, on_success([this] { on_batch_synced(); }));
}

void Journal::on_batch_synced() {
  write_timer_->stop();
  const Batch batch = std::move(batches_.front());
  batches_.pop_front();
  // Remove the segment if a backup has made it obsolete while it was being created.
  const auto is_its = [&batch](const Segment& segment) { return segment.path == batch.path; };
  if (std::none_of(segments_.begin(), segments_.end(), is_its)) remove_segment_file(batch.path);
  begin_next_write();
  for (const Done& done : batch.waiting) done({});
}

void Journal::fail(const Error& why) {
  log::error("{}; until a backup succeeds, no slots can move here, and a crash may undo a flush",
             why.message);
  failure_ = why.message;
  drops_records_ = true;
  write_guard_ = Guard();
  write_timer_->stop();
  file_.reset();
  marked_file_.reset();
  for (const Batch& batch : std::exchange(batches_, {})) {
    for (const Done& done : batch.waiting) done(why);
  }
}

void Journal::remove_segment_file(const std::string& path) {
  pending_removals_.push_back(path);
  if (pending_removals_.size() == 1) begin_next_removal();
}

// A leftover segment does not name the current backup, and so is not replayed. But an operator may put the
// previous backup back. The segments are removed one by one, so that a crash cannot leave a record without the
// later record that revokes it.
void Journal::begin_next_removal() {
  const DiskDone on_synced = guard_.wrap([this](const Result<void>& /*outcome*/) {
    pending_removals_.pop_front();
    if (!pending_removals_.empty()) return begin_next_removal();
    if (on_removed_) std::exchange(on_removed_, nullptr)();
  });
  const DiskDone on_unlinked = guard_.wrap([this, on_synced](const Result<void>& /*outcome*/) {
    world_.disk.sync_directory(directory_, on_synced);
  });
  world_.disk.remove_file(pending_removals_.front(), on_unlinked);
}

void Journal::when_removed(std::function<void()> done) {
  if (pending_removals_.empty()) return done();
  on_removed_ = std::move(done);
}

// --- backups ---

void Journal::on_backup_point(BackupHeader& header) {
  while (std::find(backups_.begin(), backups_.end(), id_of_backup(header)) != backups_.end())
    ++header.created_ms;
  if (backups_.size() == kJournalBackupsMax) backups_.erase(backups_.begin() + 1);
  backups_.push_back(id_of_backup(header));
  has_new_segment_ = drops_records_ = false;
}

void Journal::on_backup_saved() {
  backups_ = {backups_.back()};
  has_files_ = true;
  const auto obsolete_end = has_new_segment_ ? segments_.end() - 1 : segments_.end();
  for (auto segment = segments_.begin(); segment != obsolete_end; ++segment)
    remove_segment_file(segment->path);
  segments_.erase(segments_.begin(), obsolete_end);
  // Close the removed file, because an open file would keep its disk space.
  if (!has_new_segment_ && batches_.empty()) file_.reset();
  if (!drops_records_) failure_.clear();
}

}  // namespace ringhold
