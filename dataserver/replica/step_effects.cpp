#include "dataserver/replica/step_effects.h"

#include <algorithm>

#include "common/base/bug.h"
#include "common/command/lookup_error.h"
#include "dataserver/replica/group_part.h"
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
    if (!std::ranges::all_of(slots, [&served](Slot slot) { return served[unit_of(slot)]; }))
      return {StepVerdict::kNotServed};
    if (locks_.holds_up(step.claim.names())) return {StepVerdict::kTaken};
    if (const std::string_view why = refusal_by_load(step); !why.empty())
      return {.verdict = StepVerdict::kRefused, .text = std::string(why)};
    if (has_changed(step.watched) && !broken("lock-ignores-watch")) return {StepVerdict::kChanged};
    SlotLock lock{std::move(step.claim), std::max<std::uint64_t>(context_.seed.value(), 1), context_.now,
                  context_.store.options().value_bytes_max};
    StepAnswer answer = grant_of(lock);
    locks_.lock(std::move(lock));
    return answer;
  }

  // A COMMIT succeeds for all transactions that it covers or for none, because a transaction may have read
  // what an earlier one wrote.
  StepAnswer apply(CommitStep& step) {
    TransactionOutcome& outcome = step.outcome;
    if (StepAnswer checked = check_members(outcome); checked.verdict != StepVerdict::kDone) return checked;
    if (is_early(step.not_before)) return {StepVerdict::kEarly};
    const auto has_ended = [](const TransactionOutcome::Member& member) { return member.shares.empty(); };
    for (const TransactionOutcome::Member& member : outcome.members) {
      if (has_ended(member) && !step.is_refusal) record(member, member.reply_shape);
    }
    if (outcome.parts.empty()) return {StepVerdict::kDone};
    std::erase_if(outcome.members, has_ended);
    outcome.time = context_.now;
    locks_.commit(std::move(outcome));
    return {StepVerdict::kDone};
  }

  // Unlocks the slots, and executes this shard's work for the transaction. If the lock has a different token,
  // it comes from a LOCK that was repeated after that work was done, and the work must not be executed again.
  StepAnswer apply(const UnlockStep& step) {
    for (const std::uint64_t token : step.forgotten) locks_.drop_reply(token);
    if (is_early(step.not_before) || has_early_part(step)) return {StepVerdict::kEarly};
    const std::shared_ptr<const SlotLock> lock = locks_.unlock(step.attempt);
    if (step.token == 0) return {StepVerdict::kDone};
    const bool is_due = lock != nullptr && lock->token == step.token;
    const std::string fresh = is_due ? execute(step.work, *lock) : std::string();
    const std::string* known = is_due ? &fresh : locks_.reply_of(step.token);
    if (known == nullptr || !step.wants_reply) return {StepVerdict::kLost};
    const bool is_paged = step.first_reply > 0 || is_group_part(step.work);
    const std::string_view text =
        is_paged ? page_of_replies(*known, step.first_reply) : std::string_view(*known);
    return {.verdict = text.empty() ? StepVerdict::kLost : StepVerdict::kDone, .text = std::string(text)};
  }

  // Drops the stored outcome of a finished transaction. Until now, that outcome has served to recognise
  // retries. From now on, the replies do so, and they are therefore recorded under their stamps.
  StepAnswer apply(const ForgetStep& step) {
    if (is_early(step.not_before)) return {StepVerdict::kEarly};
    const std::shared_ptr<const TransactionOutcome> outcome = locks_.forget(step.attempt);
    for (std::size_t i = 0; outcome != nullptr && i < outcome->members.size(); ++i)
      record(outcome->members[i], i < step.replies.size() ? step.replies[i] : "");
    return {StepVerdict::kDone};
  }

  // Answers whether a transaction is over. The leader has already ensured that no COMMIT of the transaction
  // can follow this question.
  StepAnswer apply(const AskStep& step) {
    const bool is_open = locks_.outcomes().contains(step.attempt) && !broken("ask-overlooks-outcome");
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

  bool has_early_part(const UnlockStep& step) const {
    const auto held = locks_.locks().find(step.attempt);
    if (held == locks_.locks().end() || held->second->token != step.token) return false;
    return std::ranges::any_of(parts_in(step.work), [&](std::string_view part) {
      return is_part_early(part, *held->second, context_.store, context_.now);
    });
  }

  std::string_view refusal_by_load(const LockStep& step) const {
    // Only FLUSHALL locks an unsharded database.
    const bool flushes_all = step.claim.slots.back().value >= kSlotCount;
    if (flushes_all && state_.loader().restricts()) {
      const std::string_view why = state_.loader().refusal(command_row(CommandId::kFlushall), {});
      if (!why.empty()) return why;
    }
    if (flushes_all && context_.store.is_loading()) return kLoadInProgress;
    const CommandRow& like = command_row(step.only_reads ? CommandId::kTransactRo : CommandId::kTransact);
    return state_.loader().restricts() ? state_.loader().refusal(like, {}) : "";
  }

  bool has_changed(const std::vector<std::string>& watched) const {
    for (std::size_t i = 0; i < watched.size(); i += 2) {
      if (!state_.changed_keys().is_unchanged(watched[i], watched[i + 1], context_.now)) return true;
    }
    return false;
  }

  StepAnswer check_members(const TransactionOutcome& outcome) {
    const SlotSet served = state_.moves().served();
    if (outcome.members.size() == 1) return check(outcome.members.front(), served);
    StepAnswer answer{.verdict = StepVerdict::kDone, .level = state_.level()};
    for (std::size_t i = 0; i < outcome.members.size(); ++i) {
      if (check(outcome.members[i], served).verdict == StepVerdict::kDone) continue;
      answer.verdict = StepVerdict::kTaken;
      answer.offenders.push_back(i);
    }
    return answer;
  }

  StepAnswer check(const TransactionOutcome::Member& member, const SlotSet& served) {
    if (!served[member.home_slot.value]) return {StepVerdict::kNotServed};
    if (member.stamp.session == 0 || broken("commit-ignores-stamp")) return {StepVerdict::kDone};
    if (locks_.outcome_with(member.stamp) != nullptr) return {StepVerdict::kTaken};
    const ReplyRecords::Answer known = look_up(member);
    if (known.verdict == ReplyRecords::Verdict::kRepeated)
      return {.verdict = StepVerdict::kRepeated, .text = std::string(known.reply)};
    return {known.verdict == ReplyRecords::Verdict::kTooLate ? StepVerdict::kTooLate : StepVerdict::kDone};
  }

  ReplyRecords::Answer look_up(const TransactionOutcome::Member& member) {
    ReplyRecords& records = state_.records();
    if (member.is_clients_stamp) records.set_kind(member.stamp.session, SessionKind::kClient);
    return records.look_up(member.stamp, std::max(context_.now, state_.moves().stamps_from()));
  }

  void record(const TransactionOutcome::Member& member, std::string_view reply) {
    if (member.stamp.session != 0 && look_up(member).verdict == ReplyRecords::Verdict::kNew)
      state_.records().record(member.stamp, reply);
  }

  // Executes this shard's work for one or more transactions, and returns the replies. The replies are kept in
  // case the UNLOCK is repeated.
  std::string execute(std::string_view work, const SlotLock& lock) {
    const bool is_group = is_group_part(work);
    const std::size_t bound = context_.bounds.logged_reply_bytes_max;
    std::string replies = is_group ? execute_group_part(work, lock, context_.store, locks_, bound)
                                   : execute_part(work, lock, context_.store, locks_, bound);
    if (is_group || replies.size() <= std::max(locks_.free_reply_bytes(), limits::kSmallReplyBytes))
      locks_.keep_reply(lock.token, replies, context_.now);
    return replies;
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
    case StepKind::kCopy:
      break;
  }
  return {};
}

}  // namespace

void apply_transaction_step(ShardState& state, CommandContext& context) {
  reply_with_answer(context.reply, apply_any_step(state, context));
}

}  // namespace ringhold
