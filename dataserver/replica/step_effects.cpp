#include "dataserver/replica/step_effects.h"

#include <algorithm>

#include "common/base/bug.h"
#include "dataserver/replica/shard_state.h"
#include "dataserver/replica/transaction_part.h"

namespace ringhold {
namespace {

class StepEffects {
 public:
  StepEffects(ShardState& state, CommandContext& context)
      : state_(state), locks_(state.locks()), context_(context) {}

  StepAnswer apply(LockStep& step) {
    if (const auto held = locks_.locks().find(step.claim.attempt); held != locks_.locks().end())
      return grant_of(*held->second);
    const SlotSet served = state_.moves().served();
    const std::vector<Slot>& slots = step.claim.slots;
    if (!std::ranges::all_of(slots, [&served](Slot slot) { return served[slot.value]; }))
      return {StepVerdict::kNotServed};
    if (std::ranges::any_of(slots, [this](Slot slot) { return locks_.locked_since(slot).has_value(); }))
      return {StepVerdict::kTaken};
    if (const std::string_view why = refusal_by_load(step); !why.empty())
      return {.verdict = StepVerdict::kRefused, .text = std::string(why)};
    if (has_changed(step.watched) && !broken(Bug::kLockIgnoresWatch)) return {StepVerdict::kChanged};
    SlotLock lock{std::move(step.claim), std::max<std::uint64_t>(context_.seed.value(), 1), context_.now,
                  context_.store.options().value_bytes_max};
    StepAnswer answer = grant_of(lock);
    locks_.lock(std::move(lock));
    return answer;
  }

  StepAnswer apply(CommitStep& step) {
    TransactionOutcome& outcome = step.outcome;
    if (!state_.moves().served()[outcome.home_slot.value]) return {StepVerdict::kNotServed};
    if (outcome.stamp.session != 0 && !broken(Bug::kCommitIgnoresStamp)) {
      if (locks_.outcome_with(outcome.stamp) != nullptr) return {StepVerdict::kTaken};
      const ReplyRecords::Answer known = look_up(outcome);
      if (known.verdict == ReplyRecords::Verdict::kRepeated)
        return {.verdict = StepVerdict::kRepeated, .text = std::string(known.reply)};
      if (known.verdict == ReplyRecords::Verdict::kTooLate) return {StepVerdict::kTooLate};
    }
    if (is_early(step.not_before)) return {StepVerdict::kEarly};
    if (!outcome.parts.empty()) {
      outcome.time = context_.now;
      locks_.commit(std::move(outcome));
    } else if (outcome.stamp.session != 0 && !step.is_refusal) {
      state_.records().record(outcome.stamp, outcome.reply_shape);
    }
    return {StepVerdict::kDone};
  }

  // A lock with another token comes from a LOCK that was repeated after the part had been executed.
  StepAnswer apply(const UnlockStep& step) {
    for (const std::uint64_t token : step.forgotten) locks_.drop_reply(token);
    if (is_early(step.not_before)) return {StepVerdict::kEarly};
    const std::shared_ptr<const SlotLock> lock = locks_.unlock(step.attempt);
    if (step.token == 0) return {StepVerdict::kDone};
    StepAnswer answer{StepVerdict::kDone};
    if (lock != nullptr && lock->token == step.token) {
      answer.text =
          execute_part(step.work, *lock, context_.store, locks_, context_.bounds.logged_reply_bytes_max);
      locks_.keep_reply(step.token, answer.text, context_.now);
    } else if (const std::string* kept = locks_.reply_of(step.token)) {
      answer.text = *kept;
    }
    return answer.text.empty() || !step.wants_reply ? StepAnswer{StepVerdict::kLost} : answer;
  }

  // Until now the outcome has stood for the record of its stamp.
  StepAnswer apply(const ForgetStep& step) {
    if (is_early(step.not_before)) return {StepVerdict::kEarly};
    const std::shared_ptr<const TransactionOutcome> outcome = locks_.forget(step.attempt);
    const bool is_stamped = outcome != nullptr && outcome->stamp.session != 0;
    if (is_stamped && look_up(*outcome).verdict == ReplyRecords::Verdict::kNew)
      state_.records().record(outcome->stamp, step.reply);
    return {StepVerdict::kDone};
  }

  // The leader has seen to it that no COMMIT of the attempt can follow.
  StepAnswer apply(const AskStep& step) {
    const bool is_open = locks_.outcomes().contains(step.attempt) && !broken(Bug::kAskOverlooksOutcome);
    return {is_open ? StepVerdict::kTaken : StepVerdict::kDone};
  }

 private:
  static StepAnswer grant_of(const SlotLock& lock) {
    return {.verdict = StepVerdict::kDone,
            .token = lock.token,
            .lock_time = lock.time,
            .value_bytes_max = lock.value_bytes_max};
  }

  bool is_early(UnixMs not_before) const { return state_.archive_time() < not_before; }

  std::string_view refusal_by_load(const LockStep& step) const {
    const CommandRow& like = command_row(step.only_reads ? CommandId::kTransactRo : CommandId::kTransact);
    return state_.loader().restricts() ? state_.loader().refusal(like, {}) : "";
  }

  bool has_changed(const std::vector<std::string>& watched) const {
    for (std::size_t i = 0; i < watched.size(); i += 2) {
      if (!state_.changed_keys().is_unchanged(watched[i], watched[i + 1], context_.now)) return true;
    }
    return false;
  }

  ReplyRecords::Answer look_up(const TransactionOutcome& outcome) {
    ReplyRecords& records = state_.records();
    if (outcome.is_clients_stamp) records.set_kind(outcome.stamp.session, SessionKind::kClient);
    return records.look_up(outcome.stamp, std::max(context_.now, state_.moves().stamps_from()));
  }

  ShardState& state_;
  SlotLocks& locks_;
  CommandContext& context_;
};

template <typename Step>
StepAnswer apply_step_as(ShardState& state, CommandContext& context) {
  std::optional<Step> step = decode_step<Step>(context.args[kStepBodyArgument]);
  return step ? StepEffects(state, context).apply(*step) : StepAnswer{};
}

StepAnswer apply_any_step(ShardState& state, CommandContext& context) {
  const std::string_view kind = context.args[kStepKindArgument];
  switch (static_cast<StepKind>(kind.empty() ? '-' : kind.front())) {
    case StepKind::kLock:
      return apply_step_as<LockStep>(state, context);
    case StepKind::kCommit:
      return apply_step_as<CommitStep>(state, context);
    case StepKind::kUnlock:
      return apply_step_as<UnlockStep>(state, context);
    case StepKind::kForget:
      return apply_step_as<ForgetStep>(state, context);
    case StepKind::kAsk:
      return apply_step_as<AskStep>(state, context);
    case StepKind::kReserve:
      break;
  }
  return {};
}

}  // namespace

void apply_transaction_step(ShardState& state, CommandContext& context) {
  reply_with_answer(context.reply, apply_any_step(state, context));
}

}  // namespace ringhold
