// SegmentWriter: writes the log, and reports the writes in their order. A write goes into the current segment,
// or into a new one if it does not fit, if the log restarts with it, or if a write or sync of the current
// segment has failed.
//
//            write fits              it does not / the log begins anew / failed
//   idle ──────────────▶ writing ─────────────────────────────────────▶ beginning: a spare segment, header
//    ▲                      │ synced                                      and write, synced, renamed
//    └──────────────────────┴──────────────────────────────────────────────┘
//
// A write never fails, it only takes longer: errors are reported to on_trouble, and the write is tried again
// in a new segment, never in a file whose sync has failed. The next segment's header says where the one
// before it ends, which cuts off the remains of a failed write and all writes behind it.
//
// A write may begin while earlier ones are in flight, if they were padded to the end of a block. Each write in
// flight has its own descriptor, because the kernel reports a failed sync only once to each descriptor.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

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
  // How many writes may be in flight together with this one, including it. Above 1, the write is padded.
  std::size_t in_flight_max = 1;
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
  // `done` is called when the write and all earlier ones are durable.
  void write(LogWrite write, std::function<void(Written)> done);
  // Returns true if a write that fits into room() would begin at once, although others may be in flight.
  bool can_begin() const { return begun_count_ == writes_.size() && has_free_lane(); }
  // Returns true if a write has failed in the current segment, and will be repeated in the next.
  bool has_failed_write() const { return current_ && current_->has_failed; }
  // Returns true if the last write began before the one before it was durable. No sector then says that the
  // earlier write was synced.
  bool has_unwitnessed_write() const { return has_unwitnessed_write_; }
  // How many bytes of records fit into the current segment, and into a fresh one.
  std::size_t room() const;
  std::size_t fresh_room() const;
  const SpareSegment& spare() const { return spare_; }
  void halve_spare(std::function<void()> done = {}) { spare_.halve(std::move(done)); }
  void retry_now() { spare_.retry_now(); }
  std::uint64_t syncs() const { return syncs_; }
  std::uint64_t bytes_written() const { return bytes_written_; }
  // The part of bytes_written() that was padding.
  std::uint64_t padding_bytes() const { return padding_bytes_; }

 private:
  // What one write in flight needs.
  struct Lane {
    std::unique_ptr<WritableFile> file;
    BlockPacker packer;
  };
  struct Current {
    std::uint64_t bytes = 0;
    std::vector<Lane> idle_lanes;  // The last of them has packed the last finished write.
    std::size_t lane_count = 1;    // Includes the lanes that are in use, or are being opened.
    bool has_failed = false;
  };
  struct Pending {
    enum class State : std::uint8_t { kWaiting, kInFlight, kSynced, kFailed };

    LogWrite write;
    std::function<void(Written)> done;
    State state = State::kWaiting;
    Lane lane;
    WritePlace end;
    StreamPlace records_at = 0;
  };

  void advance();
  bool has_free_lane() const;
  void open_lane();
  void write_on(Pending& pending);
  void on_written(Pending& pending, const Result<void>& outcome);
  // Abandons the current segment after a failure. All unreported writes will be repeated.
  void give_up_segment();
  void begin_segment();
  void fill_segment(SharedBytes blocks);
  void name_segment();
  void begun();
  Zeros zeros_for_next();
  void failed_to_begin(const std::string& why);
  // Reports the oldest write as durable.
  void finish();
  SegmentHeader header() const;
  void write_at(const Pending& pending, std::uint32_t first_sector, BlockWrite blocks, DiskDone done);

  World world_;
  std::string directory_;
  Identity identity_;
  Options options_;
  std::function<void(const std::string& why)> on_trouble_;
  SpareSegment spare_;
  std::optional<Current> current_;
  WritePlace end_;   // the end of the durable log
  WritePlace tail_;  // the end of the last write that has begun
  // The writes that have not been reported, oldest first. The first `begun_count_` of them are not waiting.
  std::deque<Pending> writes_;
  std::size_t begun_count_ = 0;
  std::uint64_t next_bytes_ = 0;  // The size of the segment that is being started.
  bool has_unwitnessed_write_ = false;
  std::uint64_t padding_bytes_ = 0;
  std::uint64_t syncs_ = 0;
  std::uint64_t bytes_written_ = 0;
  // Counters at the time when the current segment was started.
  std::uint64_t syncs_before_ = 0;
  std::uint64_t bytes_before_ = 0;
  std::optional<MonoTime> begun_at_;  // of the current segment
  Guard guard_;
};

}  // namespace ringhold::raft_io
