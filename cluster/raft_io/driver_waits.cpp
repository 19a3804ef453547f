// What waits in the driver, for the operator.
#include "cluster/raft_io/driver.h"
#include "common/reactor/wait_report.h"

namespace ringhold::raft_io {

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
  if (!savers_.empty()) {
    waits.add_ongoing(WaitName("snapshot"), savers_.front().first.value,
                      "SAVE or a backup waits for the snapshot that is being written");
  } else if (!want_snapshot_.empty()) {
    waits.add_ongoing(WaitName("snapshot"), 0,
                      "another replica waits for the snapshot that is being written");
  }
}

}  // namespace ringhold::raft_io
