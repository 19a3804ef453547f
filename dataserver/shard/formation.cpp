#include "dataserver/shard/formation.h"

namespace ringhold {

void Formation::update(const raft::Core& core, const Shard& listed, bool has_keys) {
  constexpr std::chrono::milliseconds kRecheckInterval{20};
  const raft::Membership& members = core.membership();
  // A log entry has removed all other members, as --force-new-group does, so no voters are expected.
  const bool is_survivor =
      members.members().size() == 1 && core.log().membership_index() > core.log().snapshot().position.index;
  if (has_listed_quorum(members, listed) || has_keys || is_survivor) {
    state_ = State::kComplete;
    return recheck_timer_->stop();
  }
  if (state_ == State::kUnknown) overdue_at_ = clock_.turn_time() + timeout_;
  state_ = clock_.turn_time() < overdue_at_ ? State::kWaiting : State::kOverdue;
  recheck_timer_->start(kRecheckInterval);
}

}  // namespace ringhold
