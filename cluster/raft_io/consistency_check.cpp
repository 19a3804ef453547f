#include "cluster/raft_io/consistency_check.h"

#include <algorithm>
#include <utility>

#include "common/base/limits.h"
#include "common/base/log.h"

namespace ringhold::raft_io {

ConsistencyCheck::ConsistencyCheck(const World& world, const raft::Core& core, const DigestHistory& history,
                                   SendCheck send, Outvoted on_outvoted)
    : core_(core),
      history_(history),
      send_(std::move(send)),
      on_outvoted_(std::move(on_outvoted)),
      check_timer_(world.scheduler.make_timer([this] { on_timer(); })) {}

void ConsistencyCheck::on_applied() {
  if (check_timer_->active() || is_outvoted_) return;
  const bool has_more = history_.last() > std::max(checked_up_to_, history_.known_after());
  if (has_more || round_ || dispute_) check_timer_->start(limits::kCompareInterval);
}

void ConsistencyCheck::start_over() {
  round_.reset();
  dispute_.reset();
  is_outvoted_ = false;
  checked_up_to_ = history_.last();
  on_applied();
}

// --- asking ---

void ConsistencyCheck::on_timer() {
  if (core_.removed()) return;
  if (dispute_) judge_dispute();
  if (round_) judge_round();
  if (is_outvoted_) return;
  if (!round_) begin_round();
  if (round_) ask_voters(*round_);
  if (dispute_) ask_voters(*dispute_);
  on_applied();
}

void ConsistencyCheck::begin_round() {
  const raft::LogIndex last = history_.last();
  // Ask only about recent entries. The other replicas will have advanced by the time they answer, and forget
  // their oldest digests.
  const raft::LogIndex recent{last.value -
                              std::min<std::uint64_t>(last.value, (limits::digests_kept + 1) / 2)};
  const EntryRange range{std::max({checked_up_to_, history_.known_after(), recent}), last};
  if (range.after >= range.last) return;
  checked_up_to_ = last;
  round_ = Round{range, history_.of(range).value_or(0)};
  judge_round();
}

void ConsistencyCheck::ask_voters(Round& round) {
  round.tries = std::min(round.tries + 1, limits::kCompareTries);
  for (const raft::Member& member : core_.membership().members()) {
    if (member.id != core_.self() && member.role == raft::MemberRole::kVoter)
      send_(member.id, DigestQuestion{round.range});
  }
}

void ConsistencyCheck::on_message(raft::ReplicaId from, const DigestQuestion& question) {
  if (history_.last() < question.range.last) return;
  send_(from, DigestAnswer{question.range, history_.of(question.range), history_.known_after(),
                           history_.loaded_at()});
}

void ConsistencyCheck::on_message(raft::ReplicaId from, const DigestAnswer& answer) {
  if (!core_.membership().has_voter(from)) return;
  if (round_ && round_->range == answer.range) {
    round_->answers[from] = answer;
    judge_round();
  } else if (dispute_ && dispute_->range == answer.range) {
    // A replica that has merely forgotten its digest still has the resulting state, so its earlier answer
    // stays valid.
    if (answer.digest || answer.loaded_at > answer.range.after) dispute_->answers[from] = answer;
    judge_dispute();
  }
}

// --- judging ---

std::vector<raft::ReplicaId> ConsistencyCheck::voters_with_digest(const Round& round,
                                                                  std::uint64_t digest) const {
  std::vector<raft::ReplicaId> voters;
  if (round.own_digest == digest) voters.push_back(core_.self());
  for (const auto& [id, answer] : round.answers) {
    if (answer.digest == digest) voters.push_back(id);
  }
  std::erase_if(voters, [this](raft::ReplicaId id) { return !core_.membership().has_voter(id); });
  return voters;
}

bool ConsistencyCheck::is_confirmed(const Round& round) const {
  return voters_with_digest(round, round.own_digest).size() >= core_.membership().quorum();
}

bool ConsistencyCheck::has_differing_voter(const Round& round) const {
  return std::any_of(round.answers.begin(), round.answers.end(), [this, &round](const auto& item) {
    return item.second.digest && item.second.digest != round.own_digest &&
           core_.membership().has_voter(item.first);
  });
}

bool ConsistencyCheck::report_if_outvoted(const Round& round) {
  for (const auto& [id, answer] : round.answers) {
    if (!answer.digest || answer.digest == round.own_digest) continue;
    std::vector<raft::ReplicaId> majority = voters_with_digest(round, *answer.digest);
    if (majority.size() < core_.membership().quorum()) continue;
    const EntryRange range = round.range;
    log::error(
        "this replica's keys differ from those of a majority of its shard after entries {} to {}: it will be "
        "refilled from them",
        range.after.next().value, range.last.value);
    if (!dispute_) ++difference_count_;
    is_outvoted_ = true;
    round_.reset();
    dispute_.reset();
    on_outvoted_(std::move(majority), range.last);
    return true;
  }
  return false;
}

void ConsistencyCheck::judge_round() {
  if (is_confirmed(*round_)) return round_.reset();
  if (report_if_outvoted(*round_)) return;
  const std::size_t others =
      core_.membership().voters() - (core_.membership().has_voter(core_.self()) ? 1 : 0);
  if (round_->answers.size() < others && round_->tries < limits::kCompareTries) return;
  Round ended = std::move(*round_);
  round_.reset();
  if (!has_differing_voter(ended)) {
    // A replica that started from a later snapshot cannot judge the whole range, but it can judge the last
    // entries.
    for (const auto& [id, answer] : ended.answers) {
      if (answer.known_after > ended.range.after)
        checked_up_to_ = std::min(checked_up_to_, answer.known_after);
    }
    return;
  }
  if (!dispute_) {
    ++difference_count_;
    log::error(
        "this replica's keys differ from those of another one after entries {} to {}, and no majority says "
        "which is right: start the replicas that are down",
        ended.range.after.next().value, ended.range.last.value);
  }
  dispute_ = std::move(ended);
}

void ConsistencyCheck::judge_dispute() {
  if (!is_confirmed(*dispute_) && (report_if_outvoted(*dispute_) || has_differing_voter(*dispute_))) return;
  log::info("this replica's keys are no longer in dispute");
  dispute_.reset();
}

}  // namespace ringhold::raft_io
