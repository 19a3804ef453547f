// ReplayBudget decides when a snapshot is due, based on how long the entries took to apply. This bounds the
// time that a restart spends replaying the log. The class is pure.
//
// The replay may take limits::kReplayTimeMax longer than reading the snapshot. A snapshot is due when half of
// this allowance is used. The other half is for the entries that are applied while the snapshot is written.
// The allowance grows with the state, so snapshots take a bounded share of the time, however large they are.
#pragma once

#include <chrono>

namespace ringhold::limits {

inline constexpr auto kReplayTimeMax = std::chrono::seconds(10);
// A snapshot runs at its normal pace until the log has grown by 1/kSnapshotHurryShare of the amount that
// makes the next snapshot due.
inline constexpr int kSnapshotHurryShare = 8;
// A snapshot that has fallen behind (see kSnapshotHurryShare) gets this many times as much time as applying
// entries takes. Writing and verifying a snapshot takes about three times as long as reading it.
inline constexpr int kLateSnapshotFactor = 4;

}  // namespace ringhold::limits

namespace ringhold::raft_io {

class ReplayBudget {
 public:
  using Time = std::chrono::microseconds;

  void spend(Time time) {
    spent_ += time;
    spent_since_grant_ += time;
  }
  // Called when a snapshot begins, or when the state has been replaced by a snapshot.
  void restart() { spent_ = spent_since_grant_ = {}; }

  // Returns true if a snapshot should be taken. `restore_time` is how long a restart would need to read a
  // snapshot of the current state.
  bool is_due(Time restore_time) const { return spent_ >= due(restore_time); }
  // Returns true if the snapshot that began at restart() should be sped up.
  bool is_late(Time restore_time) const { return spent_ >= due(restore_time) / limits::kSnapshotHurryShare; }
  // Returns the time that a late snapshot may use, in proportion to the time spent since the last call.
  Time take_grant() {
    const Time grant = spent_since_grant_ * limits::kLateSnapshotFactor;
    spent_since_grant_ = {};
    return grant;
  }

 private:
  static Time due(Time restore_time) { return (limits::kReplayTimeMax + restore_time) / 2; }

  Time spent_{0};
  Time spent_since_grant_{0};  // The time spent since the last take_grant().
};

}  // namespace ringhold::raft_io
