#include "dataserver/transactions/completions.h"

#include <algorithm>

#include "common/base/bug.h"
#include "dataserver/replica/group_part.h"
#include "dataserver/replica/transaction_limits.h"
#include "dataserver/transactions/reply_shape.h"

namespace ringhold {
namespace {

constexpr std::string_view kPartOrReplyLost =
    "-UNCERTAIN the transaction was committed, but a shard has lost its part, or the reply to it\r\n";
// Tokens beyond this limit are not reported to their shard, which drops their replies after a timeout.
constexpr std::size_t kForgottenTokensMax = 1024;

}  // namespace

void Completions::join(const Id128& attempt, std::size_t member, std::vector<AtomicSender> senders,
                       std::vector<SentMessage> messages) {
  if (term_ != shard_.serving_term()) reconcile();
  const SlotLocks::Outcomes& outcomes = shard_.state().locks().outcomes();
  const auto committed = outcomes.find(attempt);
  const auto known = completions_.find(attempt);
  if (term_ == 0 || (known == completions_.end() && committed == outcomes.end())) {
    for (const AtomicSender& sender : senders) sender.done(ReplyStatus::kNotLeader, {});
    return;
  }
  Completion& completion = known != completions_.end() ? known->second : begin_completion(committed->second);
  if (std::ranges::any_of(senders, &AtomicSender::is_in_long_work)) completion.may_exceed_deadline = true;
  Member& own = completion.members.at(member);
  if (!messages.empty()) own.messages = std::move(messages);
  for (AtomicSender& sender : senders)
    own.reply ? sender.done(ReplyStatus::kDone, *own.reply) : own.senders.push_back(std::move(sender));
}

void Completions::notify_on_unlock(const Id128& attempt, std::function<void()> unlocked) {
  if (const auto found = completions_.find(attempt); found != completions_.end())
    found->second.unlocked = std::move(unlocked);
}

std::vector<Id128> Completions::awaited_shards(const Id128& attempt) const {
  std::vector<Id128> shards;
  const auto found = completions_.find(attempt);
  for (std::size_t part = 0; found != completions_.end() && part < found->second.parts.size(); ++part) {
    if (!found->second.parts[part].is_finished) shards.push_back(found->second.outcome->parts[part].shard);
  }
  return shards;
}

void Completions::reconcile() {
  const std::uint64_t term = shard_.serving_term();
  if (std::exchange(term_, term) != term) {
    for (const auto& [attempt, completion] : std::exchange(completions_, {})) {
      for (const Member& member : completion.members) {
        for (const AtomicSender& sender : member.senders) sender.done(ReplyStatus::kNotLeader, {});
      }
    }
  }
  for (auto& [attempt, completion] : completions_) {
    // No timeout is needed here, because the router fails a request if its shard neither answers nor reports
    // that it is busy.
    const bool is_failing =
        completion.failing_since < world_.clock.turn_time() - shard_.locks().deadline() / 4;
    if (completion.may_exceed_deadline && !is_failing && shard_.locks().report_work(completion.started_at))
      continue;
    for (std::size_t member = 0; member < completion.members.size(); ++member)
      answer_overdue_senders(completion, member);
  }
  const TopologyPtr& logged = shard_.state().moves().topology();
  if (term_ == 0 || logged == nullptr || shard_.placement().topology().version() < logged->version) return;
  for (const auto& [attempt, outcome] : shard_.state().locks().outcomes()) {
    if (shard_.state().locks().is_in_log(attempt) && !completions_.contains(attempt) &&
        !broken("outcome-not-resumed"))
      begin_completion(outcome);
  }
}

Completions::Completion& Completions::begin_completion(
    const std::shared_ptr<const TransactionOutcome>& outcome) {
  Completion& completion = completions_[outcome->attempt];
  completion.outcome = outcome;
  completion.started_at = world_.clock.turn_time();
  completion.may_exceed_deadline = outcome->bytes() >= limits::kLongOutcomeBytes;
  completion.members.resize(outcome->members.size());
  completion.parts.resize(outcome->parts.size());
  for (std::size_t member = 0; member < outcome->members.size(); ++member) {
    const std::vector<TransactionOutcome::Share>& shares = outcome->members[member].shares;
    completion.members[member].replies.resize(shares.size());
    completion.members[member].unfinished_shard_count = shares.size();
    for (std::size_t share = 0; share < shares.size(); ++share) {
      Part& part = completion.parts[shares[share].part];
      part.shares.emplace_back(member, share);
      if (shares[share].has_work) ++part.replies_expected;
    }
  }
  for (std::size_t part = 0; part < outcome->parts.size(); ++part) unlock(completion, part);
  return completion;
}

// Once the shard has executed its commands, a further UNLOCK only fetches the next page of replies.
void Completions::unlock(Completion& completion, std::size_t part) {
  const TransactionOutcome::Part& logged = completion.outcome->parts[part];
  const Part& own = completion.parts[part];
  const bool wants_reply = own.replies.size() < own.replies_expected;
  // If the shard has left the cluster, the UNLOCK goes to the new owner of its slot. The new owner may hold
  // its own lock under the same attempt id, and must keep that lock until it has executed its own commands.
  // So the id is omitted.
  const Id128 shard = step_sender_.shard_or_successor(logged.shard, logged.slot);
  const UnlockStep step{.not_before = shard_.archive_time(),
                        .attempt = shard == logged.shard ? completion.outcome->attempt : Id128(),
                        .token = logged.work.empty() ? 0 : logged.token,
                        .wants_reply = wants_reply,
                        .work = own.is_executed ? "" : std::string_view(logged.work),
                        .forgotten = take_finished_tokens(logged.shard),
                        .first_reply = wants_reply ? own.replies.size() : 0};
  const auto answered = [this, &completion, part](StepAnswer answer) {
    on_unlock_answer(completion, part, std::move(answer));
  };
  step_sender_.send(shard, StepKind::kUnlock, encode_step(step), completion.guard.wrap(answered));
}

void Completions::on_unlock_answer(Completion& completion, std::size_t part, StepAnswer answer) {
  Part& own = completion.parts[part];
  if (answer.verdict != StepVerdict::kDone && answer.verdict != StepVerdict::kLost) {
    // If a process on the way has no memory for a reply, asking again would fail forever. So the reply is
    // treated as lost.
    const bool is_lost =
        answer.failure == StepFailure::kAnswerTooLarge || answer.failure == StepFailure::kPermanent;
    if (is_lost && own.replies.size() < own.replies_expected) own.replies.emplace_back();
    return retry(completion, answer, [this, &completion, part] { unlock(completion, part); });
  }
  own.is_executed = true;
  completion.unlocked_at = std::max(completion.unlocked_at, answer.archive_time);
  if (own.replies_expected < 2 || answer.text.empty()) {
    own.replies.push_back(std::move(answer.text));
    return finish_part(completion, own);
  }
  for (const std::string_view reply : replies_in(answer.text)) own.replies.emplace_back(reply);
  own.replies.size() < own.replies_expected ? unlock(completion, part) : finish_part(completion, own);
}

void Completions::retry(Completion& completion, const StepAnswer& failure, std::function<void()> step) {
  completion.failing_since = std::min(completion.failing_since, world_.clock.turn_time());
  completion.error = step_error(failure);
  step_sender_.retry_later(completion.guard.wrap(std::move(step)), completion.failing_since);
}

void Completions::finish_part(Completion& completion, Part& part) {
  part.is_finished = true;
  part.replies.resize(part.replies_expected);
  auto next_reply = part.replies.begin();
  for (const auto& [position, share] : part.shares) {
    const TransactionOutcome::Member& logged = completion.outcome->members[position];
    Member& member = completion.members[position];
    if (logged.shares[share].has_work) {
      member.has_lost_reply = member.has_lost_reply || next_reply->empty();
      member.replies[share] = std::move(*next_reply++);
    }
    if (--member.unfinished_shard_count == 0) answer_member(member, logged.reply_shape);
  }
  if (std::ranges::all_of(completion.parts, &Part::is_finished)) log_forget(completion);
  if (completion.unlocked) completion.unlocked();
}

void Completions::answer_member(Member& member, std::string_view reply_shape) {
  // A cache answers like this if it could not record a flush.
  const auto in_doubt = std::ranges::find_if(
      member.replies, [](std::string_view one) { return one.starts_with("-UNCERTAIN"); });
  member.reply = in_doubt != member.replies.end()
                     ? *in_doubt
                     : fill_shape(reply_shape, std::exchange(member.replies, {}));
  if (!member.reply || member.has_lost_reply) member.reply = kPartOrReplyLost;
  if (!member.messages.empty())
    shard_.observers().notify(&ShardObserver::on_messages, std::exchange(member.messages, {}));
  for (const AtomicSender& sender : std::exchange(member.senders, {}))
    sender.done(ReplyStatus::kDone, *member.reply);
}

void Completions::log_forget(Completion& completion) {
  const TransactionOutcome& outcome = *completion.outcome;
  ForgetStep step{.not_before = completion.unlocked_at, .attempt = outcome.attempt};
  std::size_t room = ReplyRecords::reply_kept_max();
  for (std::size_t member = 0; member < outcome.members.size(); ++member) {
    const std::optional<std::string>& reply = completion.members[member].reply;
    const bool is_kept = reply && outcome.members[member].stamp.session != 0 &&
                         reply->size() <= std::max(room, limits::kSmallReplyBytes);
    step.replies.push_back(is_kept ? std::string_view(*reply) : "");
    room -= std::min(room, step.replies.back().size());
  }
  const auto answered = [this, &completion](const StepAnswer& answer) {
    if (answer.verdict != StepVerdict::kDone)
      return retry(completion, answer, [this, &completion] { log_forget(completion); });
    const std::shared_ptr<const TransactionOutcome> done = completion.outcome;
    completions_.erase(done->attempt);
    for (const TransactionOutcome::Part& part : done->parts) {
      if (part.work.empty()) continue;
      std::vector<std::uint64_t>& tokens = finished_tokens_[part.shard];
      if (tokens.size() < kForgottenTokensMax) tokens.push_back(part.token);
    }
  };
  step_log_.submit(StepKind::kForget, encode_step(step), step.not_before, completion.guard.wrap(answered));
}

std::vector<std::uint64_t> Completions::take_finished_tokens(const Id128& shard) {
  auto tokens = finished_tokens_.extract(shard);
  return tokens ? std::move(tokens.mapped()) : std::vector<std::uint64_t>();
}

void Completions::answer_overdue_senders(Completion& completion, std::size_t member) {
  const MonoTime due = world_.clock.turn_time() - shard_.locks().overload_grace();
  const auto is_overdue = [due](const AtomicSender& sender) { return sender.until <= due; };
  std::vector<AtomicSender>& senders = completion.members[member].senders;
  if (std::ranges::none_of(senders, is_overdue)) return;
  Id128 awaited;
  for (const TransactionOutcome::Share& share : completion.outcome->members[member].shares) {
    if (!completion.parts[share.part].is_finished) awaited = completion.outcome->parts[share.part].shard;
  }
  const std::string error =
      fmt::format("-UNCERTAIN the transaction is committed, but shard '{}' has not executed its part yet\r\n",
                  step_sender_.name_of(awaited));
  for (AtomicSender& sender : std::exchange(senders, {}))
    is_overdue(sender) ? sender.done(ReplyStatus::kDone, error) : senders.push_back(std::move(sender));
}

void Completions::report_waits(WaitReport& waits) const {
  const auto oldest =
      std::ranges::min_element(completions_, {}, [](const auto& one) { return one.second.started_at; });
  if (oldest == completions_.end()) return;
  const std::vector<Id128> awaited = awaited_shards(oldest->first);
  const std::string& error = oldest->second.error;
  waits.add(WaitName("transaction"), oldest->second.started_at,
            "a committed transaction waits for shard '{}'{}{}",
            step_sender_.name_of(awaited.empty() ? shard_.served_shard() : awaited.front()),
            error.empty() ? "" : ": ", error);
}

}  // namespace ringhold
