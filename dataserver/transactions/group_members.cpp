#include "dataserver/transactions/group_members.h"

#include <algorithm>
#include <iterator>

#include "common/base/bug.h"
#include "common/base/text.h"
#include "dataserver/commands/memory_bound.h"
#include "dataserver/transactions/copy_plan.h"

namespace ringhold {
namespace {

constexpr std::string_view kCopiesBeyondBuffers =
    "ERR a command on keys of several slots copies more than --buffer-memory lets through, and has written "
    "nothing; give its keys one hash tag, or use a database from 1 to 15";

}  // namespace

// Copies, reads and WATCH results show the keys as they were at the LOCK, so transactions that depend on them
// go first. But if the oldest transaction has been deferred before, it stays in front, so that it cannot
// starve.
GroupMembers::GroupMembers(TransactionHome& home, AttemptKind kind, std::vector<PlannedTransaction> members)
    : home_(home), kind_(kind) {
  const AttemptHistory& oldest = members.front().transaction->history();
  has_large_copies_ = oldest.copies == AttemptHistory::Copies::kLarge;
  if (members.size() > 1 && !broken("copy-behind-part")) {
    std::stable_partition(
        members.begin() + (oldest.was_left_for_next_group ? 1 : 0), members.end(),
        [](const PlannedTransaction& one) { return one.command->plan.depends_on_locked_state(); });
  }
  std::vector<PlannedCommandPtr> commands;
  for (PlannedTransaction& member : members) {
    member.transaction->set_stage(Stage::kInAttempt);
    transactions_.push_back(std::move(member.transaction));
    commands.push_back(std::move(member.command));
  }
  plan_ = std::make_shared<const GroupPlan>(plan_group(commands));
}

std::vector<OpenTransaction*> GroupMembers::participants() const {
  std::vector<OpenTransaction*> members;
  for (std::size_t member = 0; member < transactions_.size(); ++member) {
    if (is_participating(member)) members.push_back(transactions_[member].get());
  }
  return members;
}

// --- LOCK, COPY and RESERVE ---

void GroupMembers::on_lock_answer(std::size_t share, const StepAnswer& answer) {
  if (answer.verdict == StepVerdict::kTooLarge) return on_too_large(share, answer.text);
  const GroupPlan::Share& planned = plan_->shares[share];
  for (const std::uint64_t key : answer.offenders) {
    if (key < planned.watchers.size() && is_participating(planned.watchers[key]))
      transactions_[planned.watchers[key]]->answer_nil();
  }
  if (answer.verdict == StepVerdict::kDone && answer.missing.empty()) return;
  for (const std::size_t position : planned.members) {
    if (!is_participating(position)) continue;
    OpenTransaction& member = *transactions_[position];
    if (answer.verdict == StepVerdict::kDone || answer.verdict == StepVerdict::kNotServed) {
      on_slots_missing(position, planned.shard, answer);
    } else if (answer.verdict == StepVerdict::kChanged) {
      member.answer_nil();
    } else if (answer.verdict != StepVerdict::kRefused) {
      on_step_failed(member, planned.shard, answer);
    } else if ((plan_->plan_of(position).row->is_read_only() && !planned.only_reads) ||
               plan_->plan_of(position).disk_need < planned.disk_need) {
      shrink_group_or_refuse(member, answer.text);  // The shard may be refusing only the others.
    } else {
      member.refuse(answer.text);
    }
  }
}

void GroupMembers::on_slots_missing(std::size_t member, const Id128& shard, const StepAnswer& answer) {
  const auto own_among = [&own = plan_->share_of(member, shard).slots](const std::vector<Slot>& slots) {
    std::vector<Slot> found;
    std::ranges::copy_if(own, std::back_inserter(found),
                         [&slots](Slot slot) { return std::ranges::binary_search(slots, slot); });
    return found;
  };
  if (!own_among(answer.stuck).empty()) return transactions_[member]->refuse(kSlotIsLocked);
  const std::vector<Slot> missing = own_among(answer.missing);
  if (answer.verdict != StepVerdict::kDone || !missing.empty()) transactions_[member]->pause_for(missing);
}

void GroupMembers::on_too_large(std::size_t share, std::string_view key) {
  const GroupPlan::Share& planned = plan_->shares[share];
  const auto is_largest = [key](const std::string& one) { return printable(one) == key; };
  for (const std::size_t position : planned.members) {
    if (!is_participating(position)) continue;
    OpenTransaction& member = *transactions_[position];
    member.set_stage(Stage::kWaiting);
    const std::vector<std::string>& copied = plan_->share_of(position, planned.shard).copied;
    if (copied.empty() && !key.empty()) continue;
    if (has_large_copies_ || (transactions_.size() > 1 && std::ranges::none_of(copied, is_largest))) {
      shrink_group_or_refuse(member, too_many_copies_error(key, home_.max.copy_bytes));
    } else {
      // This transaction's writes alone would reach the size limit of a commit, so copying keys for the other
      // transactions would be wasted.
      const auto replaces = [](const TransactionPlan::Command& one) {
        return replaced_key_of(one).has_value();
      };
      if (std::ranges::any_of(plan_->plan_of(position).commands, replaces))
        member.history().group_size_max = 1;
      member.history().copies =
          kind_ == AttemptKind::kGroup ? AttemptHistory::Copies::kLarge : AttemptHistory::Copies::kMedium;
    }
  }
}

void GroupMembers::on_share_failed(std::size_t share, const StepAnswer& answer) {
  for (const std::size_t member : plan_->shares[share].members) {
    if (!is_participating(member)) continue;
    answer.verdict == StepVerdict::kTooLarge
        ? shrink_group_or_refuse(*transactions_[member], no_room_error(*plan_->plan_of(member).row))
        : on_step_failed(*transactions_[member], plan_->shares[share].shard, answer);
  }
}

// A connection error describes the internal request, not the client's command. For example, it may say that
// the request was executed, which would mislead the client.
void GroupMembers::on_step_failed(OpenTransaction& member, const Id128& shard, const StepAnswer& answer) {
  if (answer.failure == StepFailure::kTransient) return member.pause(home_.steps.lock_timeout_reason(shard));
  if (answer.failure == StepFailure::kOldLog)
    return member.pause(fmt::format("shard '{}' {}", home_.steps.name_of(shard), kLogIsTooOld));
  shrink_group_or_refuse(member, answer.failure == StepFailure::kAnswerTooLarge
                                     ? kCopiesBeyondBuffers
                                     : std::string_view(answer.text));
}

void GroupMembers::shrink_group_or_refuse(OpenTransaction& member, std::string_view error) {
  if (transactions_.size() == 1) return member.refuse(error);
  member.history().group_size_max = transactions_.size() / 2;
  member.set_stage(Stage::kWaiting);
}

// --- the decision ---

// Each stamp is checked again, because a single stamp that is no longer new would fail the whole COMMIT.
bool GroupMembers::begin_decision(GroupDecision& decision) {
  bool has_members = false;
  for (std::size_t member = 0; member < transactions_.size(); ++member) {
    const bool takes_part = is_participating(member) && transactions_[member]->may_proceed();
    takes_part ? transactions_[member]->set_stage(Stage::kDeciding) : decision.leave_out(member);
    has_members = has_members || takes_part;
  }
  return has_members;
}

void GroupMembers::end_decision(GroupDecision& decision) {
  using Fate = GroupDecision::Fate;
  for (std::size_t position = 0; position < transactions_.size(); ++position) {
    const GroupDecision::Member& decided = decision.member(position);
    if (decided.fate == Fate::kAbsent) continue;
    OpenTransaction& member = *transactions_[position];
    member.set_stage(decided.fate == Fate::kAccepted ? Stage::kInAttempt : Stage::kWaiting);
    if (decided.fate == Fate::kRefused) member.refuse(decided.error);
    if (decided.fate == Fate::kTooSlow) member.history().group_size_max = 1;
    if (decided.fate != Fate::kDeferred) continue;
    member.history().was_left_for_next_group = true;
    ++deferred_count_;
  }
}

// --- COMMIT ---

bool GroupMembers::can_commit_all(const GroupDecision& decision) const {
  return std::ranges::all_of(decision.accepted(), [this](std::size_t member) {
    return is_participating(member) && transactions_[member]->is_at_home();
  });
}

CommitStep GroupMembers::begin_commit(GroupDecision& decision) {
  CommitStep step = decision.take_commit();
  for (const std::size_t member : decision.accepted()) {
    TransactionOutcome::Member& logged = step.outcome.members[committed_.size()];
    transactions_[member]->begin_commit(logged, std::move(decision.member(member).decision.messages));
    committed_.push_back({transactions_[member].get(), !logged.shares.empty()});
  }
  return step;
}

void GroupMembers::on_committed(const Id128& attempt, const StepAnswer& answer) {
  std::size_t in_outcome = 0;
  for (const auto& [member, has_shard_commands] : committed_) {
    if (answer.verdict == StepVerdict::kDone && has_shard_commands) {
      member->complete(attempt, in_outcome++);
    } else if (!answer.offenders.empty()) {
      member->set_stage(Stage::kWaiting);
    } else if (answer.verdict == StepVerdict::kTaken || answer.verdict == StepVerdict::kEarly) {
      member->pause("it could not be committed in time");
    } else {
      member->on_committed(answer);
    }
  }
  // Each transaction that made the commit fail retries alone, and so learns whether its stamp has been used
  // before.
  for (const std::uint64_t offender : answer.offenders)
    committed_.at(offender).member->history().group_size_max = 1;
}

}  // namespace ringhold
