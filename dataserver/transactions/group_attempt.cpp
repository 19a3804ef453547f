#include "dataserver/transactions/group_attempt.h"

#include <algorithm>

#include "common/base/text.h"

namespace ringhold {
namespace {

// A server that shuts down abandons a paused script together with its stack. The CopyRun that observes the
// store lives on that stack, so the deleter first detaches the store from the CopyRun.
std::shared_ptr<Store> make_store_for_copies(const MemoryLimits& memory_limits) {
  const auto destroy = [](Store* store) {
    if (KeyEventQueue* const run = store->event_queue()) store->stop_observing(*run);
    store->set_event_queue(nullptr);
    std::default_delete<Store>()(store);
  };
  return {std::make_unique<Store>(StoreOptions{.memory_limits = &memory_limits}).release(), destroy};
}

}  // namespace

GroupAttempt::GroupAttempt(TransactionHome& home, AttemptKind kind, std::vector<PlannedTransaction> members,
                           std::function<void()> ended)
    : home_(home),
      shard_(home.shard),
      kind_(kind),
      members_(home, kind, std::move(members)),
      plan_(*members_.plan()),
      locks_(
          home, plan_,
          {.answered = [this](std::size_t share, const StepAnswer& answer) { on_lock_answer(share, answer); },
           .all_answered = [this](std::vector<LockGrant> grants) { on_locked(std::move(grants)); },
           .unlocked = [this] { end_if_unlocked(); }}),
      on_ended_(std::move(ended)) {}

void GroupAttempt::begin() {
  const bool has_tried = plan_.members.size() == 1 && members_.all().front()->history().was_blocked_by_lock;
  const bool waits = kind_ != AttemptKind::kTry && (has_tried || plan_.shares.size() == 1);
  const bool is_large = members_.has_large_copies();
  if (plan_.shares_with_copies() == 0 || (kind_ == AttemptKind::kGroup && !is_large))
    return acquire_locks(waits);
  (is_large ? home_.large_copies : home_.small_copies)
      .request(until_released_guard_.wrap([this, waits](CopyTurns::Turn turn) {
        copy_permit_ = std::move(turn);
        acquire_locks(waits);
      }));
}

void GroupAttempt::check() {
  const bool is_overdue = long_work_since_ && !shard_.locks().report_work(*long_work_since_);
  if (is_overdue && phase_ == Phase::kLocking)
    return refuse_all(
        "ERR a command on keys of several slots could not copy them in a minute, and has written nothing");
  if (phase_ != Phase::kLocking && phase_ != Phase::kReserving) return end_if_unlocked();
  const std::vector<OpenTransaction*> participants = members_.participants();
  const bool is_void = phase_ == Phase::kReserving && !members_.can_commit_all(*decision_);
  if (participants.empty() || is_void || is_overdue || should_release_locks(participants))
    return release_and_finish();
  // The transactions may be waiting for a script on this shard, so watch this shard even if it has been sent
  // no request.
  if (shard_.work().is_busy()) home_.watch.expect_answer(shard_.served_shard());
  // Poll all shards while waiting for a lock. Otherwise the waiting coordinators would discover an
  // unresponsive shard one after the other, each only when it gets the lock.
  if (phase_ != Phase::kLocking || !locks_.may_wait_for_locks()) return;
  for (const GroupPlan::Share& share : plan_.shares) home_.watch.expect_answer(share.shard);
}

// Returns true if the locks should be given up. The timeout grows each time that the locks are given up, and
// with the amount of work that would be lost.
bool GroupAttempt::should_release_locks(const std::vector<OpenTransaction*>& participants) {
  const MonoTime now = home_.world.clock.turn_time();
  // Commands that wait for the locked slots are about to be refused.
  if (!long_work_since_ && now - locks_.held_since().value_or(now) > shard_.locks().deadline() * 3 / 4)
    return true;
  MonoTime silent_since = home_.watch.silent_since(shard_.served_shard());
  for (const GroupPlan::Share& share : plan_.shares)
    silent_since = std::min(silent_since, home_.watch.silent_since(share.shard));
  if (long_work_since_ && silent_since < now && now - silent_since < 2 * (silent_since - *long_work_since_))
    return false;
  int silent_shard_timeouts = 0;
  for (OpenTransaction* member : participants)
    silent_shard_timeouts = std::max(silent_shard_timeouts, member->history().silent_shard_timeouts);
  if (silent_since > now - silent_shard_timeouts * (limits::kPollAfter + limits::kPollTimeout)) return false;
  for (OpenTransaction* member : participants) ++member->history().silent_shard_timeouts;
  return true;
}

// --- locks ---

void GroupAttempt::acquire_locks(bool waits) {
  const std::vector<TransactionPtr>& all = members_.all();
  AttemptLocks::Options options{.home_slot = all.front()->home_slot(),
                                .is_for_group = kind_ == AttemptKind::kGroup,
                                .copy_bytes_max = copy_bytes_max()};
  if (!members_.has_large_copies())
    options.copy_bytes_max /= std::max<std::size_t>(plan_.shares_with_copies(), 1);
  if (waits) options.waits_until = (*std::ranges::max_element(all, {}, &OpenTransaction::until))->until();
  locks_.acquire(options);
}

std::uint64_t GroupAttempt::copy_bytes_max() const {
  if (members_.has_large_copies()) return home_.max.copy_bytes;
  return kind_ == AttemptKind::kGroup ? home_.max.group_copy_bytes : limits::small_copy_bytes;
}

void GroupAttempt::on_lock_answer(std::size_t share, const StepAnswer& answer) {
  if (answer.verdict == StepVerdict::kTaken) return on_lock_conflict(share);
  members_.on_lock_answer(share, answer);
  if (members_.participants().empty()) release_and_finish();
}

void GroupAttempt::on_lock_conflict(std::size_t share) {
  if (kind_ != AttemptKind::kTry && !locks_.may_wait_for_locks()) return acquire_locks(/*waits=*/true);
  for (OpenTransaction* member : members_.participants()) {
    if (std::exchange(member->history().was_blocked_by_lock, true))
      member->pause(home_.steps.lock_timeout_reason(plan_.shares[share].shard));
  }
  release_and_finish();
}

void GroupAttempt::on_locked(std::vector<LockGrant> grants) {
  // A cache gives up a lock whose home has been silent for a deadline, so the locks may not have been held together.
  const auto may_be_given_up = [this](const LockGrant& grant) {
    return grant.verdict == StepVerdict::kDone &&
           home_.world.clock.now() - grant.granted_after > shard_.locks().deadline();
  };
  if (!shard_.is_durable() && grants.size() > 1 && std::ranges::any_of(grants, may_be_given_up))
    return release_and_finish();
  const bool lacks_copies = std::ranges::any_of(grants, &LockGrant::lacks_copies);
  if (!lacks_copies && !members_.has_large_copies()) return on_copies_ready(std::move(grants));
  CopyPlan copies = plan_fetch(plan_, grants);
  if (may_hold_copies(copies))
    return lacks_copies ? fetch_copies(std::move(grants), std::move(copies))
                        : on_copies_ready(std::move(grants));
  for (std::size_t share = 0; share < grants.size(); ++share) {
    if (copies.largest_key.empty() || share == copies.share_of_largest)
      members_.on_too_large(share, printable(copies.largest_key));
  }
  release_and_finish();
}

// --- large copies ---

// Returns true if this server may hold these key copies in memory now. A single transaction with large copies
// keeps its locks if it gets a permission from CopyTurns immediately.
bool GroupAttempt::may_hold_copies(const CopyPlan& copies) {
  if (copies.bytes <= copy_bytes_max()) return true;
  if (copies.bytes > home_.max.copy_bytes || plan_.members.size() > 1) return false;
  copy_permit_ = home_.large_copies.try_take();
  return copy_permit_ != nullptr;
}

void GroupAttempt::fetch_copies(std::vector<LockGrant> grants, CopyPlan copies) {
  for (OpenTransaction* member : members_.participants()) member->set_in_long_work(member->may_proceed());
  if (members_.participants().empty()) return release_and_finish();
  long_work_since_ = home_.world.clock.turn_time();
  fetched_copies_ = make_store_for_copies(shard_.store().memory_limits());
  configure_copy_store(*fetched_copies_);
  const auto failed = [this](std::size_t share, const StepAnswer& answer) {
    members_.on_share_failed(share, answer);
    release_and_finish();
  };
  fetch_ = std::make_unique<CopyFetch>(
      home_, plan_, *fetched_copies_,
      CopyFetch::Hooks{
          .loaded = [this](std::vector<LockGrant> loaded) { on_copies_ready(std::move(loaded)); },
          .failed = failed,
          .refused = [this](std::string_view error) { refuse_all(error); }});
  fetch_->begin(locks_.id(), std::move(grants), std::move(copies));
}

// The store gets the hash seed of the transaction's first slot, so that a scan in one script can continue
// from the cursor that another script returned. Scripts share their locks only if they have the same seed.
void GroupAttempt::configure_copy_store(Store& store) const {
  const std::vector<TransactionPtr>& all = members_.all();
  const auto script =
      std::ranges::find_if(all, [](const TransactionPtr& one) { return runs_scripts(one->row()); });
  store.reseed(shard_.store().seed((script != all.end() ? *script : all.front())->home_slot()));
  store.encoding() = shard_.store().encoding();
}

void GroupAttempt::refuse_all(std::string_view error) {
  for (OpenTransaction* member : members_.participants()) member->refuse(error);
  release_and_finish();
}

// --- the decision ---

void GroupAttempt::on_copies_ready(std::vector<LockGrant> grants) {
  if (plan_.plan_of(0).locks_all_keys())
    locked_shards_ = std::make_shared<LockedShards>(home_, locks_.id(), plan_, grants,
                                                    guard_.wrap([this] { interrupt_decision(); }));
  decision_ = std::make_shared<GroupDecision>(members_.plan(), std::move(grants), home_.max.group_bytes);
  plan_.runs_at_home() ? decide_when_memory_allows() : decide();
}

void GroupAttempt::decide_when_memory_allows() {
  shard_.work().when_idle(until_released_guard_.wrap([this] {
    // Even a short script may write megabytes, so wait until earlier decisions have freed their memory.
    if (home_.decided_bytes < home_.max.decided_bytes &&
        shard_.state().locks().outcome_bytes() < home_.max.outcome_bytes)
      return decide();
    home_.steps.retry_later(until_released_guard_.wrap([this] { decide_when_memory_allows(); }));
  }));
}

void GroupAttempt::decide() {
  if (!members_.begin_decision(*decision_)) return release_and_finish();
  phase_ = Phase::kDeciding;
  if (home_.scratch == nullptr) home_.scratch = make_store_for_copies(shard_.store().memory_limits());
  const std::shared_ptr<Store> scratch = fetched_copies_ != nullptr ? fetched_copies_ : home_.scratch;
  const CopyRun::Environment environment{*scratch,
                                         home_.world.rng,
                                         &shard_.scripts(),
                                         &shard_.state().functions(),
                                         shard_.state().subscribers(),
                                         &shard_.microseconds(),
                                         locked_shards_.get()};
  const auto work = [decision = decision_, shards = locked_shards_, scratch, environment,
                     &clock = home_.world.clock] { decision->decide(environment, clock); };
  if (!plan_.runs_at_home()) {
    work();
    return on_decided();
  }
  if (fetched_copies_ == nullptr) configure_copy_store(*scratch);
  deciding_since_ = home_.world.clock.now();
  const auto is_a_script = [](const TransactionPlan::Command& one) { return is_script(*one.row); };
  const bool is_bounded =
      locked_shards_ != nullptr && std::ranges::none_of(plan_.plan_of(0).commands, is_a_script);
  phase_deadline_ = deciding_since_ + (is_bounded ? limits::kLongWorkMax : limits::kCopyRunTimeMax);
  if (shard_.work().run(work, guard_.wrap([this] { on_decided(); }))) return on_decided();
  paused_member_ = SIZE_MAX;
  script_timer_ = home_.world.scheduler.make_timer([this] { stop_script_if_too_slow(); });
  script_timer_->start(limits::kMemberRunTime);
}

// A script counts as slow only if two consecutive checks find it running. The first pause may be due to the
// time that earlier transactions have used.
void GroupAttempt::stop_script_if_too_slow() {
  if (phase_ != Phase::kDeciding) return;
  script_timer_->start(limits::kMemberRunTime);
  // This server's own keys are served to nobody while it waits for copies.
  const auto is_silent = [this](const GroupPlan::Share& share) {
    return share.shard != shard_.served_shard() && home_.watch.is_silent(share.shard);
  };
  if (locked_shards_ != nullptr &&
      (!members_.all().front()->is_at_home() || std::ranges::any_of(plan_.shares, is_silent)))
    return interrupt_decision();
  if (locked_shards_ != nullptr) shard_.locks().report_work(deciding_since_);
  const std::size_t member = decision_->running_member();
  const bool is_alone = plan_.members.size() == 1;
  // The time of fetching keys is not the script's own.
  const MonoTime due = locked_shards_ == nullptr ? phase_deadline_
                                                 : std::min(phase_deadline_ + locked_shards_->time_of_calls(),
                                                            deciding_since_ + limits::kLongWorkMax);
  if (is_alone ? home_.world.clock.turn_time() < due : std::exchange(paused_member_, member) != member)
    return;
  decision_->stop_running_member(
      is_alone ? GroupDecision::Fate::kRefused : GroupDecision::Fate::kTooSlow,
      "ERR a script on keys of several slots was ended after a second; it has had no effect");
  shard_.scripts().end_now();
  if (locked_shards_ != nullptr) locked_shards_->cancel();
}

void GroupAttempt::interrupt_decision() {
  if (phase_ != Phase::kDeciding) return;
  decision_->stop_running_member(GroupDecision::Fate::kDeferred, LockedShards::kInterrupted);
  shard_.scripts().end_now();
  locked_shards_->cancel();
}

void GroupAttempt::on_decided() {
  phase_ = Phase::kReserving;
  copy_permit_.reset();
  if (!long_work_since_ && deciding_since_ <= home_.world.clock.now() - limits::kLongWorkAfter) {
    long_work_since_ = deciding_since_;
    for (const TransactionPtr& member : members_.all())
      member->set_in_long_work(member->stage() == OpenTransaction::Stage::kDeciding);
  }
  members_.end_decision(*decision_);
  if (decision_->accepted().empty()) return release_and_finish();
  decided_bytes_ = decision_->bytes();
  home_.decided_bytes += decided_bytes_;
  reserve_memory_from(0);
}

// Shards are asked one after the other, so that two coordinators cannot deadlock on each other's memory
// reservations.
void GroupAttempt::reserve_memory_from(std::size_t share) {
  while (share < plan_.shares.size() && decision_->bytes_to_reserve(share) == 0) ++share;
  if (share == plan_.shares.size()) return commit();
  const auto answered = [this, share](const StepAnswer& answer) {
    if (answer.verdict == StepVerdict::kDone) return reserve_memory_from(share + 1);
    members_.on_share_failed(share, answer);
    release_and_finish();
  };
  home_.steps.send(plan_.shares[share].shard, StepKind::kReserve,
                   encode_step(ReserveStep{locks_.id(), decision_->bytes_to_reserve(share)}),
                   until_released_guard_.wrap(answered));
}

void GroupAttempt::commit() {
  if (!members_.can_commit_all(*decision_)) return release_and_finish();
  phase_ = Phase::kCommitting;
  held_since_ = locks_.held_since();
  CommitStep step = members_.begin_commit(*decision_);
  // If no shard has commands to execute, the locks can be released now. The COMMIT only has to prove that
  // this server is still the leader, and therefore that all locks were held at the same time.
  if (step.outcome.parts.empty()) locks_.release();
  step.outcome.attempt = committed_id_ = locks_.id();
  home_.log.commit(step, guard_.wrap([this](const StepAnswer& answer) { on_committed(answer); }));
}

void GroupAttempt::on_committed(const StepAnswer& answer) {
  if (answer.verdict == StepVerdict::kDone || answer.verdict == StepVerdict::kUnknown)
    locks_.hand_over_to_outcome();
  members_.on_committed(committed_id_, answer);
  home_.completions.notify_on_unlock(committed_id_, guard_.wrap([this] { end_if_unlocked(); }));
  release_and_finish();
}

// --- the end ---

void GroupAttempt::release_and_finish() {
  until_released_guard_.end();
  locks_.release();
  locked_shards_.reset();
  copy_permit_.reset();
  decision_.reset();
  fetch_.reset();
  fetched_copies_.reset();
  long_work_since_.reset();
  for (const TransactionPtr& member : members_.all()) member->set_in_long_work(false);
  home_.decided_bytes -= std::exchange(decided_bytes_, 0);
  for (OpenTransaction* member : members_.participants()) member->set_stage(OpenTransaction::Stage::kWaiting);
  phase_ = Phase::kUnlocking;
  phase_deadline_ = home_.world.clock.turn_time() + shard_.locks().deadline() / 2;
  end_if_unlocked();
}

// Wait until the shards have unlocked, because the next transactions would run into these locks. But do not
// wait for an unresponsive shard, which the next transactions may not need.
void GroupAttempt::end_if_unlocked() {
  if (phase_ != Phase::kUnlocking) return;
  const auto is_silent = [this](const Id128& shard) { return home_.watch.is_silent(shard); };
  const bool is_unlocked = std::ranges::all_of(locks_.awaited_shards(), is_silent) &&
                           std::ranges::all_of(home_.completions.awaited_shards(committed_id_), is_silent);
  if (!is_unlocked && home_.world.clock.turn_time() < phase_deadline_) return;
  phase_ = Phase::kEnded;
  if (held_since_ && plan_.plan_of(0).locks_all_keys())
    home_.all_keys.record(plan_.plan_of(0), *held_since_, home_.world.clock.turn_time());
  on_ended_();
}

}  // namespace ringhold
