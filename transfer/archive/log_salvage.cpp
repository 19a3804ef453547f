#include "transfer/archive/log_salvage.h"

#include <fmt/format.h>

#include <deque>
#include <utility>
#include <variant>

#include "cluster/raft_io/file_names.h"
#include "cluster/raft_io/log_recovery.h"

namespace ringhold::transfer {

namespace {

using raft_io::SegmentReader;

class LogSalvage {
 public:
  LogSalvage(Tasks& tasks, const SegmentFiles& segments, raft::LogIndex after, const ApplyEntry& apply)
      : tasks_(tasks), segments_(segments), applied_(after), apply_(apply) {}

  Result<void> read_segment(std::uint32_t number) {
    const std::optional<raft_io::SegmentHeader> next = header_of(number + 1);
    // A segment that ends before the snapshot is not needed, so its damage does not matter.
    if (next && pending_.empty() && (next->last.index <= applied_ && next->commit >= next->last.index))
      return {};
    Result<SegmentReader> reader = open(number);
    if (!reader) return reader.error();
    raft_io::RecordParser parser;
    for (std::uint32_t count = 0; !next || count < next->sectors_before; ++count, tasks_.yield_if_due()) {
      const Result<SegmentReader::Sector> sector = reader->next();
      if (!sector) return sector.error();
      const auto damaged = [&](std::string_view why) {
        return Error{fmt::format("{} is damaged at byte {}: {}", segments_.name(number),
                                 std::uint64_t{count} * raft_io::kSectorBytes, why)};
      };
      if (sector->kind == SegmentReader::Kind::kGarbage) return damaged("the checksum is wrong");
      if (sector->kind != SegmentReader::Kind::kValid)
        return next || was_synced(*reader, count) ? damaged("data is missing") : Result<void>();
      if (sector->head.first_of_write) parser.clear();
      parser.feed(sector->used_part);
      if (const Result<void> taken = take_records(parser); !taken) return damaged(taken.error().message);
    }
    return {};
  }

  Result<void> apply_up_to(raft::LogIndex last) {
    for (; !pending_.empty() && pending_.front().position.index <= last; pending_.pop_front()) {
      if (Result<void> applied = apply_(pending_.front()); !applied) return applied;
      applied_ = pending_.front().position.index;
    }
    return {};
  }

 private:
  Result<SegmentReader> open(std::uint32_t number) const {
    Result<std::unique_ptr<ReadableFile>> file = segments_.open(number);
    if (!file) return file.error();
    return SegmentReader(std::move(*file), number);
  }

  // Returns nullopt if the header cannot be read.
  std::optional<raft_io::SegmentHeader> header_of(std::uint32_t number) const {
    if (number > segments_.numbers.back()) return std::nullopt;
    Result<SegmentReader> reader = open(number);
    const auto header = reader ? raft_io::read_header(std::move(*reader)) : reader.error();
    return header ? *header : std::nullopt;
  }

  // True if a later sector proves that sector `number` was synced. The sector is then damaged, and is not
  // just the torn end of the log.
  static bool was_synced(SegmentReader& reader, std::uint32_t number) {
    for (Result<SegmentReader::Sector> sector = reader.next();
         sector && sector->kind != SegmentReader::Kind::kEnd; sector = reader.next()) {
      if (sector->kind == SegmentReader::Kind::kValid && sector->head.synced > number) return true;
    }
    return false;
  }

  Result<void> take_records(raft_io::RecordParser& parser) {
    for (;;) {
      auto found = parser.next();
      if (!found || !found->has_value()) return found ? Result<void>() : found.error();
      raft_io::Record& record = (*found)->record;
      Result<void> taken;
      if (auto* entry = std::get_if<raft::Entry>(&record)) {
        taken = add(std::move(*entry));
      } else if (const auto* commit = std::get_if<raft_io::CommitRecord>(&record)) {
        taken = apply_up_to(commit->index);
      } else if (std::get<raft_io::SegmentHeader>(record).anew) {
        pending_.clear();
      }
      if (!taken) return taken;
    }
  }

  // Adds an entry. It replaces any pending entries with the same or a higher index.
  Result<void> add(raft::Entry entry) {
    while (!pending_.empty() && pending_.back().position.index >= entry.position.index) pending_.pop_back();
    const raft::LogIndex next = (pending_.empty() ? applied_ : pending_.back().position.index).next();
    if (entry.position.index > next) return Error{fmt::format("entry {} is missing", next.value)};
    if (entry.position.index == next) pending_.push_back(std::move(entry));
    return {};
  }

  Tasks& tasks_;
  const SegmentFiles& segments_;
  raft::LogIndex applied_;
  const ApplyEntry& apply_;
  std::deque<raft::Entry> pending_;
};

}  // namespace

Result<void> salvage_segments(Tasks& tasks, const SegmentFiles& segments, raft::LogIndex after,
                              const ApplyEntry& apply) {
  LogSalvage salvage(tasks, segments, after, apply);
  Result<void> read;
  for (std::size_t at = 0; at < segments.numbers.size() && read; ++at)
    read = salvage.read_segment(segments.numbers[at]);
  const Result<void> applied = salvage.apply_up_to({UINT64_MAX});
  return read ? applied : read;
}

Result<void> salvage_log(Tasks& tasks, const std::string& directory, raft::LogIndex after,
                         const ApplyEntry& apply) {
  Disk& disk = tasks.world().disk;
  const Result<std::vector<std::uint32_t>> numbers = raft_io::list_segments(disk, directory);
  if (!numbers) return numbers.error();
  if (numbers->empty()) return Error{directory + "/log-*.wal are missing"};
  const auto path = [&directory](std::uint32_t number) { return raft_io::segment_path(directory, number); };
  const auto open = [&](std::uint32_t number) { return disk.open_file(path(number)); };
  if (Result<void> read = salvage_segments(tasks, {*numbers, open, path}, after, apply); !read) return read;
  // The Raft vote file names the last log segment, which reveals whether that segment is missing.
  const auto vote = raft_io::VoteFile(disk, directory).read();
  if (vote && vote->segment > numbers->back())
    return Error{raft_io::segment_path(directory, vote->segment) + " is missing"};
  return {};
}

}  // namespace ringhold::transfer
