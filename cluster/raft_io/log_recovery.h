// LogRecovery: reads a replica's log when it starts, and tells a write that was torn by a crash from damage.
// Blocks. It needs memory for the uncommitted entries and one write.
//
// An invalid sector in the last segment belongs to a torn write if it is blank and no valid sector says that
// it had been synced: it is cut off with all after it. Any other invalid sector before the end of its
// segment, as given by the next segment's header, is damage.
//
// If only the process was killed, the last write may exist only in the kernel's page cache, even after a
// failed sync, so it does not count as durable. It is carried over: written again at the beginning of the
// next segment, whose header says that this segment ends before it.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/raft_io/log_builder.h"
#include "cluster/raft_io/log_index.h"
#include "cluster/raft_io/segment_reader.h"
#include "cluster/raft_io/vote_file.h"
#include "common/base/result.h"
#include "common/reactor/disk.h"

namespace ringhold::raft_io {

struct Segment {
  std::uint32_t number = 0;
  std::uint64_t bytes = 0;   // of its file
  std::uint64_t used = 0;    // bytes that belong to the log
  raft::LogIndex max_index;  // the largest index that was ever written to it
};

// The durable end of the log, for the header of the next segment.
struct LogEnd {
  std::uint32_t segment = 0;  // 0: there is none
  std::uint32_t sectors = 0;
  std::uint64_t checksum = 0;
  raft::Position last;
  raft::LogIndex commit;
};

// The offset of an entry in a string of records.
struct EntryAt {
  raft::LogIndex index;
  std::size_t offset = 0;
};

struct RecoveredLog {
  raft::Log log;
  raft::LogIndex commit;
  raft::LogIndex applied;
  bool begins_anew = false;        // after the snapshot; all segments are obsolete
  std::uint32_t first_needed = 0;  // the first segment that is still needed
  LogIndexMap index;
  std::vector<Segment> segments;
  LogEnd end;
  std::string carried;  // the records after the durable end
  std::vector<EntryAt> carried_entries;
  std::uint64_t valid_bytes = 0;  // of the last segment, including what is carried
};

class LogRecovery {
 public:
  LogRecovery(Disk& disk, std::string directory, const Identity& identity, raft::SnapshotMeta newest,
              std::function<void(const raft::Entry&)> apply);
  // Call it once. `vote` is for checks: no entry may have a later term, and the segment that it names must
  // exist.
  Result<RecoveredLog> run(const VoteCopy& vote);

 private:
  using Sector = SegmentReader::Sector;
  struct Part {
    Segment segment;
    std::string path;
    std::optional<SegmentHeader> header;
  };

  Result<std::vector<Part>> find_segments();
  Error missing(std::uint32_t segment) const;
  Result<void> read_finished(const Part& part, const SegmentHeader& next);
  Result<void> read_last(const Part& part);
  Result<void> check_torn(const Part& part, SegmentReader& reader, const Sector& bad);
  Result<void> take(const Part& part, const Sector& sector);
  Result<void> take_records(const Part& part, std::uint32_t sector);
  void settle();
  Error damage_at(const Part& part, std::uint32_t sector, std::string_view what) const;

  Disk& disk_;
  std::string directory_;
  LogBuilder builder_;
  RecoveredLog found_;
  std::uint32_t first_read_ = 0;  // the segment
  RecordParser parser_;
  StreamPlace place_ = 0;           // of the next record
  std::uint32_t sectors_read_ = 0;  // of this segment
  std::uint64_t checksum_ = 0;      // of the last of them
  std::uint32_t synced_ = 0;        // as its valid sectors say
  bool write_ended_ = true;         // the last sector was the last of a write
};

// The numbers of the segments in the directory, ascending.
Result<std::vector<std::uint32_t>> list_segments(Disk& disk, const std::string& directory);

}  // namespace ringhold::raft_io
