#include "cluster/raft_io/clock_watch.h"

#include <algorithm>
#include <vector>

#include "common/base/bug.h"
#include "common/base/limits.h"

namespace ringhold::raft_io {

namespace {

UnixMs ms_of(MonoTime time) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(time.time_since_epoch()).count();
}

}  // namespace

void ClockWatch::note(raft::ReplicaId replica, UnixMs wall, MonoTime at) {
  if (replica == self_ || members_.find(replica) == nullptr) return;
  others_[replica] = wall - ms_of(at);
  find_middle();
}

void ClockWatch::set_members(const raft::Membership& members, raft::ReplicaId self) {
  members_ = members;
  self_ = self;
  std::erase_if(others_, [this](const auto& other) { return members_.find(other.first) == nullptr; });
  find_middle();
}

void ClockWatch::find_middle() {
  std::vector<UnixMs> offsets;
  for (const auto& [replica, offset] : others_) {
    if (members_.has_voter(replica)) offsets.push_back(offset);
  }
  voters_known_ = offsets.size();
  if (offsets.empty()) return;
  std::sort(offsets.begin(), offsets.end());
  low_ = offsets[(offsets.size() - 1) / 2];
  high_ = offsets[offsets.size() / 2];
}

UnixMs ClockWatch::median(UnixMs own, MonoTime now) const {
  return voters_known_ == 0 ? own : std::clamp(own, low_ + ms_of(now), high_ + ms_of(now));
}

std::chrono::milliseconds ClockWatch::ahead(UnixMs own, MonoTime now) const {
  return std::chrono::milliseconds(own - median(own, now));
}

WallTime ClockWatch::trusted(UnixMs own, MonoTime now) const {
  const UnixMs others = median(own, now);
  const bool is_off = std::chrono::abs(std::chrono::milliseconds(own - others)) > limits::kClockSkewMax;
  if (!is_off || broken("own-clock-trusted")) return {own, own, voters_known_ > 0};
  if (can_judge()) return {others, others};
  return {std::min(own, others), std::max(own, others)};
}

}  // namespace ringhold::raft_io
