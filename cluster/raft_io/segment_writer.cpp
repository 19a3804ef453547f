#include "cluster/raft_io/segment_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "cluster/raft_io/file_names.h"
#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"

namespace ringhold::raft_io {

namespace {

// What a header without a snapshot takes, at the most.
constexpr std::size_t kHeaderBytesMax = 128;
// On average. Writing zeros ahead saves each write about 0.1 ms, and takes the disk as long for so many.
constexpr std::uint64_t kLargeWriteBytes = 128 * limits::kKiB;
// A segment that lasts so long leaves time to make the next one slowly, which takes about a third of it.
constexpr std::chrono::seconds kLongSegment{1};

}  // namespace

SegmentWriter::SegmentWriter(const World& world, std::string directory, const Identity& identity,
                             Options options, std::function<void(const std::string& why)> on_trouble)
    : world_(world),
      directory_(std::move(directory)),
      identity_(identity),
      options_(options),
      on_trouble_(std::move(on_trouble)),
      spare_(world, spare_path(directory_),
             {options.segment_bytes, options.retry_pause, options.segment_bytes_min}, [this] { advance(); }) {
}

void SegmentWriter::continue_behind(const LogEnd& end) {
  end_ = {end.segment, end.sectors, end.sectors, end.checksum};
  spare_.make(Zeros::kImplied);  // the first write waits for it
}

void SegmentWriter::write(LogWrite write, std::function<void(Written)> done) {
  INVARIANT(!write_);
  write_ = std::move(write);
  done_ = std::move(done);
  advance();
}

std::size_t SegmentWriter::room() const {
  if (!current_) return 0;
  return static_cast<std::size_t>(current_->bytes / kSectorBytes - end_.sector) * kSectorRoomBytes;
}

std::size_t SegmentWriter::fresh_room() const {
  const auto room = static_cast<std::size_t>(options_.segment_bytes / kSectorBytes * kSectorRoomBytes);
  return room - std::min(room, kHeaderBytesMax);
}

void SegmentWriter::advance() {
  if (!write_ || busy_) return;
  if (current_ && !write_->anew && write_->records.size() <= room()) return write_on();
  if (spare_.ready()) return begin_segment();
  if (!spare_.why_not().empty() && !spare_.try_smaller()) on_trouble_(spare_.why_not());
}

void SegmentWriter::write_on() {
  busy_ = true;
  const std::uint32_t sector = end_.sector;
  next_end_ = end_;
  next_end_.synced = sector;
  std::vector<std::string_view> pieces;
  write_->records.list_pieces(pieces);
  BlockWrite blocks = packer_.pack(pieces, next_end_, current_->bytes);
  const auto written = [this, sector](const Result<void>& outcome) {
    busy_ = false;
    if (outcome.ok()) return finish(place_of(sector));
    // Nothing is known of what stands in it behind its last synced sector.
    current_.reset();
    on_trouble_(
        fmt::format("cannot write {}: {}", segment_path(directory_, end_.segment), outcome.error().message));
    advance();
  };
  write_at(*current_->file, blocks.offset, std::move(blocks.bytes), guard_.wrap(written));
}

SegmentHeader SegmentWriter::header() const {
  SegmentHeader header;
  header.shard = identity_.shard;
  header.replica = identity_.replica;
  header.last = write_->last;
  header.commit = write_->commit;
  header.sectors_before = end_.sector;
  header.checksum_before = end_.checksum;
  header.anew = write_->anew;
  return header;
}

void SegmentWriter::begin_segment() {
  busy_ = true;
  Records first;
  first.add(header());
  next_records_at_ = first.size();
  std::vector<std::string_view> pieces;
  first.list_pieces(pieces);
  write_->records.list_pieces(pieces);
  const auto sectors = static_cast<std::uint32_t>(sectors_for(first.size() + write_->records.size()));
  next_end_ = {end_.segment + 1, 0, sectors, end_.checksum};
  packer_.begin_segment();
  const SharedBytes blocks = packer_.pack(pieces, next_end_, spare_.bytes()).bytes;
  next_ = {spare_.take(), std::max<std::uint64_t>(spare_.bytes(), blocks.view().size())};
  if (blocks.view().size() <= spare_.bytes()) return fill_segment(blocks);
  next_.file->allocate(next_.bytes, Zeros::kImplied, guard_.wrap([this, blocks](const Result<void>& outcome) {
    if (!outcome.ok()) return failed_to_begin(outcome.error().message);
    fill_segment(blocks);
  }));
}

void SegmentWriter::fill_segment(SharedBytes blocks) {
  write_at(*next_.file, 0, std::move(blocks), guard_.wrap([this](const Result<void>& outcome) {
    if (!outcome.ok()) return failed_to_begin(outcome.error().message);
    name_segment();
  }));
}

void SegmentWriter::name_segment() {
  const auto renamed = [this](const Result<void>& outcome) {
    if (!outcome.ok()) return failed_to_begin(outcome.error().message);
    begun();
  };
  world_.disk.rename_file(spare_path(directory_), segment_path(directory_, next_end_.segment),
                          guard_.wrap(renamed));
}

void SegmentWriter::begun() {
  ++syncs_;
  busy_ = false;
  current_ = std::exchange(next_, {});
  spare_.make(zeros_for_next());
  finish(next_records_at_);
}

// As the last segment was written, the next one will be.
Zeros SegmentWriter::zeros_for_next() {
  const std::uint64_t writes = syncs_ - std::exchange(syncs_before_, syncs_);
  const std::uint64_t bytes = bytes_written_ - std::exchange(bytes_before_, bytes_written_);
  const MonoTime now = world_.clock.turn_time();
  const std::optional<MonoTime> last_begun = std::exchange(begun_at_, now);
  if (bytes / writes >= kLargeWriteBytes) return Zeros::kImplied;
  return last_begun && now - *last_begun < kLongSegment ? Zeros::kWritten : Zeros::kWrittenSlowly;
}

void SegmentWriter::failed_to_begin(const std::string& why) {
  busy_ = false;
  next_ = {};
  spare_.failed(why);
  on_trouble_(why);
}

void SegmentWriter::finish(StreamPlace records_at) {
  end_ = next_end_;
  const Written written{end_.segment, current_->bytes, std::uint64_t{end_.sector} * kSectorBytes, records_at};
  write_.reset();
  const auto done = std::exchange(done_, nullptr);
  done(written);
}

void SegmentWriter::write_at(WritableFile& file, std::uint64_t offset, SharedBytes blocks, DiskDone done) {
  const std::uint32_t first = next_end_.segment == end_.segment ? end_.sector : 0;
  const std::size_t bytes = std::size_t{next_end_.sector - first} * kSectorBytes;
  bytes_written_ += bytes;
  if (broken("log-not-synced")) {
    const auto before = static_cast<std::size_t>(std::uint64_t{first} * kSectorBytes - offset);
    return file.append(std::string(blocks.view().substr(before, bytes)), std::move(done));
  }
  ++syncs_;
  file.write_synced(offset, std::move(blocks), std::move(done));
}

}  // namespace ringhold::raft_io
