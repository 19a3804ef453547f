// FlushKeeper: decides for how long a replica keeps the files that undo each flush (--keep-flushed). Each
// replica decides for itself, by its own disk: nothing of this is replicated.
//
// Owned by the Replica, on its loop.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "cluster/raft_io/driver.h"
#include "common/status/flush_figures.h"
#include "dataserver/load/deletion_witness.h"
#include "dataserver/replica/flush_ranks.h"

namespace ringhold {

class FlushKeeper {
 public:
  using DiskGauge = std::function<std::optional<DiskSpace>()>;

  // `disk` may be empty.
  FlushKeeper(Clock& clock, raft_io::Driver& driver, DiskGauge disk);

  // For a flush in the entry that is being applied.
  void add(raft::Position entry, std::uint32_t number, FlushRecord flush);
  // For a mark in the entry that is being applied, after its flushes.
  void mark(raft::Position entry, const FlushMark& mark);
  // Call it every limits::kHousekeepingInterval, with the log time that an entry would get.
  void tick(UnixMs now);
  // Call it when a kept file is read: for a while, only a disk that is short takes files away.
  void on_read();
  FlushFigures figures() const { return figures_; }

 private:
  std::chrono::milliseconds keep() const { return kept_.list().keep; }
  bool is_being_read() const { return clock_.turn_time() < read_until_; }
  void read_notes();
  void forget(const std::vector<bool>& goes);
  void forget_expired(UnixMs now);
  void forget_surplus();
  void make_room();
  void warn_of_loss(const FlushRecord& flush, std::string_view why) const;
  void update_figures();

  Clock& clock_;
  raft_io::Driver& driver_;
  raft_io::KeptHistory& kept_;
  DiskGauge disk_;
  std::vector<FlushRecord> flushes_;  // one for each point of kept_
  FlushFigures figures_;
  MonoTime read_until_{};
  MonoTime next_look_{};  // at the ranks, while the disk is not short
  MonoTime next_give_up_{};
};

}  // namespace ringhold
