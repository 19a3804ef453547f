#include "transfer/archive/log_salvage.h"

#include <fmt/core.h>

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
  using Apply = std::function<Result<void>(const raft::Entry&)>;
  LogSalvage(Tasks& tasks, raft::LogIndex after, const Apply& apply)
      : tasks_(tasks), applied_(after), apply_(apply) {}

  // `next`: the header of the following segment, if that can be read.
  Result<void> read_segment(const std::string& path, std::uint32_t number,
                            const std::optional<raft_io::SegmentHeader>& next) {
    // A segment that ends before the snapshot is not needed, so its damage does not matter.
    if (next && pending_.empty() && (next->last.index <= applied_ && next->commit >= next->last.index))
      return {};
    Result<SegmentReader> reader = SegmentReader::open(tasks_.world().disk, path, number);
    if (!reader) return reader.error();
    raft_io::RecordParser parser;
    for (std::uint32_t count = 0; !next || count < next->sectors_before; ++count, tasks_.yield_if_due()) {
      const Result<SegmentReader::Sector> sector = reader->next();
      if (!sector) return sector.error();
      const auto damaged = [&](std::string_view why) {
        return Error{fmt::format("{} is damaged at byte {}: {}", path,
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
  // Whether a later sector shows that this one is not the torn end of the log.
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

  // It replaces the entry of its index, and all later ones.
  Result<void> add(raft::Entry entry) {
    while (!pending_.empty() && pending_.back().position.index >= entry.position.index) pending_.pop_back();
    const raft::LogIndex next = (pending_.empty() ? applied_ : pending_.back().position.index).next();
    if (entry.position.index > next) return Error{fmt::format("entry {} is missing", next.value)};
    if (entry.position.index == next) pending_.push_back(std::move(entry));
    return {};
  }

  Tasks& tasks_;
  raft::LogIndex applied_;
  const Apply& apply_;
  std::deque<raft::Entry> pending_;
};

}  // namespace

Result<void> salvage_log(Tasks& tasks, const std::string& directory, raft::LogIndex after,
                         const std::function<Result<void>(const raft::Entry&)>& apply) {
  Disk& disk = tasks.world().disk;
  const Result<std::vector<std::uint32_t>> numbers = raft_io::list_segments(disk, directory);
  if (!numbers) return numbers.error();
  if (numbers->empty()) return Error{directory + "/log-*.wal are missing"};
  LogSalvage salvage(tasks, after, apply);
  Result<void> read;
  for (std::size_t at = 0; at < numbers->size() && read; ++at) {
    const std::uint32_t number = (*numbers)[at];
    const auto next = raft_io::read_header(disk, raft_io::segment_path(directory, number + 1), number + 1);
    read =
        salvage.read_segment(raft_io::segment_path(directory, number), number, next ? *next : std::nullopt);
  }
  const Result<void> applied = salvage.apply_up_to({UINT64_MAX});
  if (!read || !applied) return read ? applied : read;
  // The vote names the last segment.
  const auto vote = raft_io::VoteFile(disk, directory).read();
  if (vote && vote->segment > numbers->back())
    return Error{raft_io::segment_path(directory, vote->segment) + " is missing"};
  return {};
}

}  // namespace ringhold::transfer
