// FlushKeeper decides how long a replica keeps the files from which each flush can be undone
// (--keep-flushed). Each replica decides by the space on its own disk, so these decisions are not replicated.
//
// The Replica owns the only instance, which runs on the server's loop.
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

  // `disk` measures the free disk space, and may be empty.
  FlushKeeper(Clock& clock, raft_io::Driver& driver, DiskGauge disk);

  // Records a flush in the entry that is being applied.
  void add(raft::Position entry, std::uint32_t number, FlushRecord flush);
  // Applies a status change of a flush (FlushMark) from the log entry that is being applied. Must be called
  // after add() for the entry's flushes.
  void mark(raft::Position entry, const FlushMark& mark);
  // Must be called every limits::kHousekeepingInterval. `now` is the log time that a new entry would get.
  void tick(UnixMs now);
  // Must be called when a kept file is read. For a while afterwards, files are deleted only if disk space is
  // short.
  void on_read();
  FlushStats stats() const { return stats_; }

 private:
  std::chrono::milliseconds keep_duration() const { return kept_history_.list().keep; }
  // Returns true if a kept file was read recently, so that an undo-flush may be in progress.
  bool is_being_read() const { return clock_.turn_time() < protected_until_; }
  // Decodes the records of the flushes that were found on disk at startup.
  void decode_new_records();
  void forget_flushes(const std::vector<bool>& is_removed);
  void forget_expired_flushes(UnixMs now);
  // Forgets the least valuable flushes, so that at most limits::kKeptFlushesMax remain.
  void forget_surplus_flushes();
  void free_disk_space();
  void warn_cannot_undo(const FlushRecord& flush, std::string_view why) const;
  void update_stats();

  Clock& clock_;
  raft_io::Driver& driver_;
  // The list of flushes that can be undone, with the snapshots and log files that undoing them needs.
  raft_io::KeptHistory& kept_history_;
  DiskGauge measure_disk_;
  std::vector<FlushRecord>
      flushes_;  // The record of each kept flush, in the order of the list in `kept_history_`.
  FlushStats stats_;
  // Until this time, kept files are deleted only if disk space is short. See on_read().
  MonoTime protected_until_{};
  // When the kept files are next checked against their limits of size and number. They are checked earlier if
  // disk space is short.
  MonoTime next_check_at_{};
  // The earliest time at which a full disk may cause more files to be deleted.
  MonoTime next_deletion_at_{};
};

}  // namespace ringhold
