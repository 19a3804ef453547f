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
  tail_ = end_ = {end.segment, end.sectors, end.sectors, end.checksum};
  spare_.make(Zeros::kImplied);  // the first write waits for it
}

void SegmentWriter::write(LogWrite write, std::function<void(Written)> done) {
  writes_.push_back({.write = std::move(write), .done = std::move(done)});
  advance();
}

std::size_t SegmentWriter::room() const {
  if (!current_) return 0;
  return static_cast<std::size_t>(current_->bytes / kSectorBytes - tail_.sector) * kSectorRoomBytes;
}

std::size_t SegmentWriter::fresh_room() const {
  const auto room = static_cast<std::size_t>(options_.segment_bytes / kSectorBytes * kSectorRoomBytes);
  return room - std::min(room, kHeaderBytesMax);
}

void SegmentWriter::advance() {
  while (begun_count_ < writes_.size()) {
    Pending& next = writes_[begun_count_];
    if (has_free_lane() && !next.write.anew && next.write.records.size() <= room()) {
      write_on(next);
      continue;
    }
    if (begun_count_ > 0) return;
    if (spare_.ready()) return begin_segment();
    if (!spare_.why_not().empty() && !spare_.try_smaller()) on_trouble_(spare_.why_not());
    return;
  }
}

bool SegmentWriter::has_free_lane() const {
  if (!current_ || current_->has_failed || current_->idle_lanes.empty()) return false;
  if (begun_count_ == 0) return true;
  const bool is_block_free = std::uint64_t{tail_.sector} * kSectorBytes % kBlockBytes == 0;
  return begun_count_ < writes_[begun_count_ - 1].write.in_flight_max && is_block_free;
}

// If the file cannot be opened, fewer writes overlap in this segment.
void SegmentWriter::open_lane() {
  ++current_->lane_count;
  const auto opened = [this, segment = end_.segment](Result<std::unique_ptr<WritableFile>> file) {
    if (file.ok() && current_ && end_.segment == segment)
      current_->idle_lanes.insert(current_->idle_lanes.begin(), {std::move(*file), {}});
  };
  world_.disk.open_for_update(segment_path(directory_, end_.segment), guard_.wrap(opened));
}

void SegmentWriter::write_on(Pending& pending) {
  const LogWrite& write = pending.write;
  if (current_->lane_count < write.in_flight_max) open_lane();
  has_unwitnessed_write_ = begun_count_++ > 0;
  pending.state = Pending::State::kInFlight;
  pending.lane = std::move(current_->idle_lanes.back());
  current_->idle_lanes.pop_back();
  const std::uint32_t sector = tail_.sector;
  tail_.synced = broken("write-in-flight-called-synced") ? sector : end_.sector;
  std::vector<std::string_view> pieces;
  write.records.list_pieces(pieces);
  BlockWrite blocks = pending.lane.packer.pack(pieces, tail_, current_->bytes, write.in_flight_max > 1);
  padding_bytes_ += (tail_.sector - sector - sectors_for(write.records.size())) * kSectorBytes;
  pending.end = tail_;
  pending.records_at = place_of(sector);
  write_at(pending, sector, std::move(blocks),
           guard_.wrap([this, &pending](const Result<void>& outcome) { on_written(pending, outcome); }));
}

void SegmentWriter::on_written(Pending& pending, const Result<void>& outcome) {
  const bool is_hidden = broken("overlapping-failure-ignored") && begun_count_ > 1;
  const bool has_failed = !outcome.ok() && !is_hidden;
  pending.state = has_failed ? Pending::State::kFailed : Pending::State::kSynced;
  if (has_failed) {
    // Nothing is known of what stands in it behind its last synced sector.
    current_->has_failed = true;
    on_trouble_(
        fmt::format("cannot write {}: {}", segment_path(directory_, end_.segment), outcome.error().message));
  }
  const Guard::Watch life = guard_.watch();
  while (!writes_.empty() && writes_.front().state == Pending::State::kSynced) {
    finish();
    if (life.expired()) return;
  }
  const auto is_in_flight = [](const Pending& one) { return one.state == Pending::State::kInFlight; };
  if (current_ && current_->has_failed && std::ranges::none_of(writes_, is_in_flight)) give_up_segment();
  advance();
}

void SegmentWriter::give_up_segment() {
  current_.reset();
  for (Pending& pending : writes_) {
    pending.state = Pending::State::kWaiting;
    pending.lane = {};
  }
  begun_count_ = 0;
  tail_ = end_;
}

SegmentHeader SegmentWriter::header() const {
  const LogWrite& write = writes_.front().write;
  SegmentHeader header;
  header.shard = identity_.shard;
  header.replica = identity_.replica;
  header.last = write.last;
  header.commit = write.commit;
  header.sectors_before = end_.sector;
  header.checksum_before = end_.checksum;
  header.anew = write.anew;
  return header;
}

void SegmentWriter::begin_segment() {
  Pending& pending = writes_.front();
  pending.state = Pending::State::kInFlight;
  begun_count_ = 1;
  has_unwitnessed_write_ = false;
  if (current_) pending.lane.packer = std::move(current_->idle_lanes.back().packer);
  current_.reset();
  Records first;
  first.add(header());
  pending.records_at = first.size();
  std::vector<std::string_view> pieces;
  first.list_pieces(pieces);
  pending.write.records.list_pieces(pieces);
  const auto sectors = static_cast<std::uint32_t>(sectors_for(first.size() + pending.write.records.size()));
  pending.end = {end_.segment + 1, 0, sectors, end_.checksum};
  const SharedBytes blocks = pending.lane.packer.pack(pieces, pending.end, spare_.bytes()).bytes;
  pending.lane.file = spare_.take();
  next_bytes_ = std::max<std::uint64_t>(spare_.bytes(), blocks.view().size());
  if (blocks.view().size() <= spare_.bytes()) return fill_segment(blocks);
  const auto allocated = [this, blocks](const Result<void>& outcome) {
    if (!outcome.ok()) return failed_to_begin(outcome.error().message);
    fill_segment(blocks);
  };
  pending.lane.file->allocate(next_bytes_, Zeros::kImplied, guard_.wrap(allocated));
}

void SegmentWriter::fill_segment(SharedBytes blocks) {
  write_at(writes_.front(), 0, {0, std::move(blocks)}, guard_.wrap([this](const Result<void>& outcome) {
    if (!outcome.ok()) return failed_to_begin(outcome.error().message);
    name_segment();
  }));
}

void SegmentWriter::name_segment() {
  const auto renamed = [this](const Result<void>& outcome) {
    if (!outcome.ok()) return failed_to_begin(outcome.error().message);
    begun();
  };
  world_.disk.rename_file(spare_path(directory_), segment_path(directory_, end_.segment + 1),
                          guard_.wrap(renamed));
}

void SegmentWriter::begun() {
  ++syncs_;
  current_.emplace().bytes = next_bytes_;
  tail_ = writes_.front().end;
  spare_.make(zeros_for_next());
  on_written(writes_.front(), {});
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
  give_up_segment();
  spare_.failed(why);
  on_trouble_(why);
}

void SegmentWriter::finish() {
  Pending pending = std::move(writes_.front());
  writes_.pop_front();
  --begun_count_;
  end_ = pending.end;
  current_->idle_lanes.push_back(std::move(pending.lane));
  pending.done(
      {end_.segment, current_->bytes, std::uint64_t{end_.sector} * kSectorBytes, pending.records_at});
}

void SegmentWriter::write_at(const Pending& pending, std::uint32_t first_sector, BlockWrite blocks,
                             DiskDone done) {
  const std::size_t bytes = std::size_t{pending.end.sector - first_sector} * kSectorBytes;
  bytes_written_ += bytes;
  WritableFile& file = *pending.lane.file;
  if (broken("log-not-synced")) {
    const auto before = static_cast<std::size_t>(std::uint64_t{first_sector} * kSectorBytes - blocks.offset);
    return file.append(std::string(blocks.bytes.view().substr(before, bytes)), std::move(done));
  }
  ++syncs_;
  file.write_synced(blocks.offset, std::move(blocks.bytes), std::move(done));
}

}  // namespace ringhold::raft_io
