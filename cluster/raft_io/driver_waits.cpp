// The part of the Driver that reports to the operator what it is waiting for.
#include "cluster/raft_io/driver.h"
#include "cluster/raft_io/time_left.h"
#include "common/reactor/wait_report.h"

namespace ringhold::raft_io {

namespace {

void report_transfers(const raft::Core& core, MonoTime now, WaitReport& waits) {
  for (const raft::Member& member : core.membership().members()) {
    const raft::Progress* peer = core.progress(member.id);
    if (peer == nullptr || !peer->transfer || !peer->transfer->snapshot) continue;
    const raft::SnapshotTransfer& transfer = *peer->transfer;
    const bool is_loading = transfer.loaded > 0;
    const WorkProgress work{.from = transfer.stage_from,
                            .done = is_loading ? transfer.loaded : transfer.next_offset,
                            .total = transfer.snapshot->bytes,
                            .took = now - transfer.stage_began};
    waits.add_ongoing(WaitName("catch-up"), transfer.snapshot->position.index.value,
                      "replica {} is {} a snapshot of {} MB: {}", member.address,
                      is_loading ? "loading" : "receiving", work.total / limits::kMiB,
                      describe_time_left(work));
  }
}

}  // namespace

void Driver::report_waits(WaitReport& waits) const {
  if (core_ == nullptr || faulty_) return;
  if (asked_disk_at_) {
    // The time in which this loop was busy does not count against the disk.
    waits.add(WaitName("log-write"), *asked_disk_at_ + world_.clock.busy_time(), "{}",
              log_stalled_ ? "the log cannot be written: the disk is full, or reports errors"
                           : "the disk has not finished a write of the log");
  }
  if (core_->is_leader() && core_->commit() < core_->log().last_index()) {
    waits.add_ongoing(WaitName("majority"), core_->commit().value,
                      "entry {} of the log is not on the disks of a majority yet{}",
                      core_->commit().next().value, has_busy_peer() ? "; another replica is busy" : "");
  }
  if (core_->transferring()) {
    waits.add_ongoing(WaitName("leader-transfer"), core_->term().value,
                      "writes wait until another replica has taken over the leadership");
  }
  const MonoTime now = world_.clock.turn_time();
  report_transfers(*core_, now, waits);
  const WorkProgress saved{
      .done = machine_.saved_millionths(), .total = 1'000'000, .took = now - save_began_};
  if (!savers_.empty()) {
    waits.add_ongoing(WaitName("snapshot"), savers_.front().first.value,
                      "SAVE or a backup waits for the snapshot that is being written: {}",
                      describe_time_left(saved));
  } else if (!want_snapshot_.empty()) {
    waits.add_ongoing(WaitName("snapshot"), 0,
                      "another replica waits for the snapshot that is being written: {}",
                      describe_time_left(saved));
  }
}

}  // namespace ringhold::raft_io
