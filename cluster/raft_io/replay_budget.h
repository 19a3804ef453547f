// ReplayBudget: decides from the time that entries took to apply when a snapshot is due, so that a start does
// not spend long on applying them again. Pure.
//
// A start may replay for limits::kReplayTimeMax longer than it reads the snapshot. A snapshot is due at half
// of that; the other half is for what is applied while it is written. Since the allowance grows with the
// state, snapshots take a bounded share of the time, however large they are.
#pragma once

#include <chrono>

namespace ringhold::limits {

inline constexpr auto kReplayTimeMax = std::chrono::seconds(10);
// A snapshot may take its time until the log has grown by this share of what makes the next one due.
inline constexpr int kSnapshotHurryShare = 8;
// From then on it may work for this many times as long as entries take. Writing and checking a snapshot takes
// about three times as long as reading it.
inline constexpr int kLateSnapshotFactor = 4;

}  // namespace ringhold::limits

namespace ringhold::raft_io {

class ReplayBudget {
 public:
  using Time = std::chrono::microseconds;

  void spend(Time time) {
    spent_ += time;
    unmatched_ += time;
  }
  // A snapshot begins, or the state has been replaced by one.
  void restart() { spent_ = unmatched_ = {}; }

  // `restore_time`: how long a start would need to read a snapshot of the present state.
  bool is_due(Time restore_time) const { return spent_ >= due(restore_time); }
  // Whether the snapshot that began at restart() should be hurried.
  bool is_late(Time restore_time) const { return spent_ >= due(restore_time) / limits::kSnapshotHurryShare; }
  // The time that a late snapshot gets for what has been spent since the last call.
  Time take_grant() {
    const Time grant = unmatched_ * limits::kLateSnapshotFactor;
    unmatched_ = {};
    return grant;
  }

 private:
  static Time due(Time restore_time) { return (limits::kReplayTimeMax + restore_time) / 2; }

  Time spent_{0};
  Time unmatched_{0};  // by a grant
};

}  // namespace ringhold::raft_io
