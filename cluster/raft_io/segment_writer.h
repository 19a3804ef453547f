// SegmentWriter: writes the log, one write at a time. A write goes into the current segment, or into a new
// one if it does not fit, if the log restarts with it, or if a write or sync of the current segment has
// failed.
//
//            write fits              it does not / the log begins anew / failed
//   idle ──────────────▶ writing ─────────────────────────────────────▶ beginning: a spare segment, header
//    ▲                      │ synced                                      and write, synced, renamed
//    └──────────────────────┴──────────────────────────────────────────────┘
//
// A write never fails, it only takes longer: errors are reported to on_trouble, and the write is tried again
// in a new segment, never in a file whose sync has failed. The next segment's header says where the one
// before it ends, which cuts off the remains of a failed write.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "cluster/raft_io/block_packer.h"
#include "cluster/raft_io/identity.h"
#include "cluster/raft_io/log_recovery.h"
#include "cluster/raft_io/record.h"
#include "cluster/raft_io/spare_segment.h"
#include "common/base/guard.h"
#include "common/reactor/world.h"

namespace ringhold::raft_io {

struct LogWrite {
  Records records;  // may be empty: then only a new segment's header is written
  std::optional<raft::SnapshotMeta> anew;
  // The end of the log before this write.
  raft::Position last;
  raft::LogIndex commit;
};

struct Written {
  std::uint32_t segment = 0;
  std::uint64_t segment_bytes = 0;  // of its file
  std::uint64_t used = 0;           // of these
  StreamPlace records_at = 0;
};

class SegmentWriter {
 public:
  struct Options {
    std::uint64_t segment_bytes = 0;
    std::chrono::microseconds retry_pause{0};
    std::uint64_t segment_bytes_min = 0;
  };
  SegmentWriter(const World& world, std::string directory, const Identity& identity, Options options,
                std::function<void(const std::string& why)> on_trouble);

  // Call it once, before the first write, with the end of the log on disk. The first write begins a new
  // segment.
  void continue_behind(const LogEnd& end);
  // `done` is called when the write is durable. One write at a time.
  void write(LogWrite write, std::function<void(Written)> done);
  // How many bytes of records fit into the current segment, and into a fresh one.
  std::size_t room() const;
  std::size_t fresh_room() const;
  const SpareSegment& spare() const { return spare_; }
  void halve_spare(std::function<void()> done = {}) { spare_.halve(std::move(done)); }
  void retry_now() { spare_.retry_now(); }
  std::uint64_t syncs() const { return syncs_; }
  std::uint64_t bytes_written() const { return bytes_written_; }

 private:
  struct Current {
    std::unique_ptr<WritableFile> file;
    std::uint64_t bytes = 0;
  };

  void advance();
  void write_on();
  void begin_segment();
  void fill_segment(SharedBytes blocks);
  void name_segment();
  void begun();
  Zeros zeros_for_next();
  void failed_to_begin(const std::string& why);
  void finish(StreamPlace records_at);
  SegmentHeader header() const;
  void write_at(WritableFile& file, std::uint64_t offset, SharedBytes blocks, DiskDone done);

  World world_;
  std::string directory_;
  Identity identity_;
  Options options_;
  std::function<void(const std::string& why)> on_trouble_;
  SpareSegment spare_;
  std::optional<Current> current_;
  WritePlace end_;  // the end of the durable log
  BlockPacker packer_;
  std::optional<LogWrite> write_;
  std::function<void(Written)> done_;
  bool busy_ = false;  // an operation is under way
  // The segment that is being started, and the current write.
  Current next_;
  WritePlace next_end_;
  StreamPlace next_records_at_ = 0;
  std::uint64_t syncs_ = 0;
  std::uint64_t bytes_written_ = 0;
  // Counters at the time when the current segment was started.
  std::uint64_t syncs_before_ = 0;
  std::uint64_t bytes_before_ = 0;
  std::optional<MonoTime> begun_at_;  // of the current segment
  Guard guard_;
};

}  // namespace ringhold::raft_io
