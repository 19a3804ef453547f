#include "dataserver/transactions/open_transaction.h"

#include <algorithm>

#include "common/base/bug.h"
#include "common/session/outcome.h"
#include "dataserver/replica/client_stamps.h"

namespace ringhold {
namespace {

constexpr std::string_view kSlotsWereBusy = "CLUSTERDOWN its slots were busy; the command was not executed";

// Returns the reply that the log records under a proxy's stamp when the transaction is returned to the proxy
// unexecuted. The text contains the stamp so that it cannot be forged: a script can return any error after
// its writes, but does not know its stamp.
std::string sent_back_marker(const Stamp& stamp) {
  return encode_error(
      fmt::format("CLUSTERDOWN the slots of request {:x}.{} were busy; the command was not executed",
                  stamp.session, stamp.sequence));
}

}  // namespace

OpenTransaction::OpenTransaction(TransactionHome& home, const Call& call, AtomicSender sender,
                                 std::function<void()> ended)
    : home_(home),
      shard_(home.shard),
      row_(*call.row),
      command_(std::make_shared<const std::string>(encoded_arguments(call.args).view())),
      reach_(reach_of(*call.row, call.args, /*on_copies=*/true)),
      names_(locks_all_keys() ? LockNames() : named_locks(*call.row, call.args)),
      resp_(call.resp),
      stamp_(call.row->is_read_only() ? Stamp() : *call.stamp),
      is_stamp_from_client_(stamp_.sharing == StampSharing::kSame),
      home_slot_(slot_of(call.args[1])),
      term_(shard_.serving_term()),
      arrived_at_(home.world.clock.turn_time()),
      earlier_wait_(std::min<std::uint64_t>(sender.waited_ms, UINT32_MAX)),
      queue_time_(arrived_at_ - earlier_wait_),
      deadline_(sender.until),
      on_ended_(std::move(ended)) {
  stamp_.sharing = StampSharing::kNone;
  // Such a transaction can change any key, so no other can rely on its copies.
  if (locks_all_keys()) history_.group_size_max = 1;
  // This sender cannot resend the command with a new deadline. To make up for that, it moves ahead in the
  // queue by the most extra time that other senders can get.
  if (!sender.may_be_sent_back) queue_time_ -= extra_time_after_queue(UINT64_MAX);
  senders_.push_back(std::move(sender));
}

void OpenTransaction::join(AtomicSender sender) {
  deadline_ = std::max(deadline_, sender.until);
  senders_.push_back(std::move(sender));
}

const std::vector<Id128>& OpenTransaction::shards() {
  const TopologyPtr& topology = shard_.placement().topology().current();
  if (topology == nullptr || topology == topology_of_shards_) return shards_;
  topology_of_shards_ = topology;
  shards_ = {shard_.served_shard()};
  for (const Slot slot : locks_all_keys() ? all_slots_within(reach_, *topology) : slots_of(names_)) {
    const Id128& owner = topology->owner(slot).id;
    if (std::ranges::find(shards_, owner) == shards_.end()) shards_.push_back(owner);
  }
  return shards_;
}

// A transaction is never committed after this leader has stopped serving `home_slot_`. So a later leader or
// owner of the slot can be sure that the transaction is over.
bool OpenTransaction::is_at_home() const {
  return term_ != 0 && shard_.serving_term() == term_ && shard_.leads() &&
         shard_.placement().ownership().owns(home_slot_) &&
         shard_.placement().topology().current() != nullptr;
}

// --- time ---

bool OpenTransaction::uses_silent_shard() {
  return home_.watch.has_silent() &&
         std::ranges::any_of(shards(), [this](const Id128& shard) { return home_.watch.is_silent(shard); });
}

void OpenTransaction::pause(std::string why) {
  const MonoTime now = home_.world.clock.turn_time();
  last_obstacle_ = {std::move(why), now < obstacle_until_ ? last_obstacle_.since : now};
  obstacle_until_ = now + limits::kObstacleTime;
  stage_ = Stage::kPaused;
}

void OpenTransaction::pause_for(std::span<const Slot> missing) {
  const auto is_new = [this](Slot slot) { return !missed_slots_.contains(slot); };
  if (!missing.empty() && std::ranges::all_of(missing, is_new)) obstacle_until_ = {};
  missed_slots_.insert(missing.begin(), missing.end());
  pause("a slot was still moving, or locked by a shard that does not answer");
}

// Returns the obstacle that has lasted longest.
OpenTransaction::Obstacle OpenTransaction::obstacle() {
  Obstacle oldest;
  if (home_.world.clock.turn_time() < obstacle_until_) oldest = last_obstacle_;
  if (!home_.watch.has_silent()) return oldest;
  for (const Id128& shard : shards()) {
    const MonoTime since = std::max(home_.watch.silent_since(shard), arrived_at_);
    if (since < oldest.since) oldest = {home_.steps.lock_timeout_reason(shard), since};
  }
  return oldest;
}

// Returns when to return the transaction to the proxy, which resends it with a new deadline. That is well
// before the current deadline, because a committed transaction cannot be returned, and would get UNCERTAIN at
// its deadline.
MonoTime OpenTransaction::send_back_time() const {
  const MonoTime::duration time = deadline_ - arrived_at_;
  if (stage_ == Stage::kInAttempt)
    return history_.copies == AttemptHistory::Copies::kSmall ? arrived_at_ + time / 2 : deadline_;
  if (has_been_sent_back()) return arrived_at_ + time / 3;
  // The transaction may have used most of its deadline before it arrived.
  const auto needed =
      std::min<MonoTime::duration>(3 * home_.last_group_duration, shard_.locks().deadline() / 2);
  return std::min(arrived_at_ + time / 3, deadline_ - needed);
}

void OpenTransaction::check() {
  if (stage_ >= Stage::kDeciding) return;
  if (!is_at_home()) return end_with_redirect();
  if (is_in_long_work_ && stage_ == Stage::kInAttempt) return;
  const MonoTime now = home_.world.clock.turn_time();
  const Obstacle met = obstacle();
  // An obstacle that appeared late has not lasted for a whole deadline yet.
  const bool is_recent = met.since > arrived_at_ + (deadline_ - arrived_at_) / 4;
  // A shard that does not answer may only be overloaded, for example by a long batch of short scripts.
  const bool may_be_overload = now - first_arrived_at() < shard_.locks().overload_grace();
  if (senders_.back().may_be_sent_back && (is_recent || may_be_overload)) {
    if (now >= send_back_time()) send_back();
  } else if (met.why.empty()) {
    if (now >= deadline_) refuse(kSlotsWereBusy);
  } else if (now >= deadline_ || now - met.since >= shard_.locks().deadline()) {
    refuse(fmt::format("CLUSTERDOWN {}; the command was not executed", met.why));
  }
}

// --- before locking ---

bool OpenTransaction::try_join_duplicate() {
  const SlotLocks& locks = shard_.state().locks();
  const TransactionOutcome* earlier = broken("commit-ignores-stamp") ? nullptr : locks.outcome_with(stamp_);
  if (earlier == nullptr || !is_at_home()) return false;
  locks.is_in_log(earlier->attempt) ? complete(earlier->attempt, *earlier->member_with(stamp_))
                                    : pause("an earlier copy of it is being committed");
  return true;
}

bool OpenTransaction::may_proceed() {
  if (try_join_duplicate()) return false;
  const ReplyRecords& records = shard_.state().records();
  const UnixMs now =
      is_in_long_work_ ? stamp_.deadline : std::max(shard_.log_time(), shard_.state().moves().stamps_from());
  std::string_view why = is_stamp_from_client_ ? why_stamp_is_refused(records, stamp_, now) : "";
  if (stamp_.session != 0 && !records.is_new(stamp_, now) && !broken("commit-ignores-stamp"))
    why = "CLUSTERDOWN the command has reached its shard too late, and was not executed";
  why.empty() ? check() : refuse(why);
  return is_open();
}

PlannedCommandPtr OpenTransaction::prepare() {
  if (!may_proceed()) return nullptr;
  if (shard_.state().locks().outcome_bytes() >= home_.max.outcome_bytes) {
    pause("too many committed transactions wait for other shards");
    return nullptr;
  }
  const Result<PlannedCommandPtr> planned =
      plan_command(command_, resp_, shard_.placement().topology().current());
  if (planned) return *planned;
  refuse(planned.error().message);
  return nullptr;
}

// --- ending the transaction ---

void OpenTransaction::refuse(std::string_view error) {
  end_without_writes(encode_error(error), /*is_refusal=*/true);
}

// The nil reply is recorded under the stamp, because an earlier duplicate of this command may be what changed
// the watched key.
void OpenTransaction::answer_nil() {
  end_without_writes(std::string(timeout_reply(resp_)), /*is_refusal=*/false);
}

// A proxy resends the command with a new stamp. The error is recorded under the old stamp, so that a late
// duplicate is not executed.
void OpenTransaction::send_back() {
  status_ = ReplyStatus::kQueued;
  end_without_writes(is_stamp_from_client_ ? encode_error(kSlotsWereBusy) : sent_back_marker(stamp_),
                     /*is_refusal=*/is_stamp_from_client_);
}

void OpenTransaction::end_without_writes(std::string reply, bool is_refusal) {
  if (!is_at_home()) return end_with_redirect();
  CommitStep step{.is_refusal = is_refusal};
  TransactionOutcome::Member& logged = step.outcome.members.emplace_back();
  logged.reply_shape = std::move(reply);
  begin_commit(logged, {});
  if (is_refusal) logged.reply_shape.clear();
  home_.log.commit(step, guard_.wrap([this](const StepAnswer& answer) { on_committed(answer); }));
}

void OpenTransaction::begin_commit(TransactionOutcome::Member& logged, std::vector<SentMessage> messages) {
  stage_ = Stage::kCommitting;
  messages_ = std::move(messages);
  logged.home_slot = home_slot_;
  logged.stamp = stamp_;
  if (is_in_long_work_ && stamp_.session != 0)
    logged.stamp.deadline =
        std::max(stamp_.deadline, shard_.clock().fresh() + limits::kPartReplyTime.count());
  logged.is_clients_stamp = is_stamp_from_client_;
  if (!logged.shares.empty()) return;
  reply_ = std::exchange(logged.reply_shape, {});
  if (stamp_.session != 0 && reply_.size() <= ReplyRecords::reply_kept_max()) logged.reply_shape = reply_;
}

// The Pub/Sub messages are published only with the COMMIT of the decision that produced them.
void OpenTransaction::complete(const Id128& attempt, std::size_t member) {
  if (stage_ != Stage::kCommitting) messages_.clear();
  for (AtomicSender& sender : senders_) sender.is_in_long_work = is_in_long_work_;
  home_.completions.join(attempt, member, std::exchange(senders_, {}), std::exchange(messages_, {}));
  end(ReplyStatus::kDone);
}

void OpenTransaction::on_committed(const StepAnswer& answer) {
  switch (answer.verdict) {
    case StepVerdict::kDone:
      if (!messages_.empty()) shard_.observers().notify(&ShardObserver::on_messages, messages_);
      return end(status_, reply_);
    case StepVerdict::kRepeated: {
      const bool was_sent_back = !is_stamp_from_client_ && answer.text == sent_back_marker(stamp_);
      return end(was_sent_back ? ReplyStatus::kQueued : ReplyStatus::kDone, answer.text);
    }
    case StepVerdict::kTooLate:
      return end(ReplyStatus::kTooLate);
    case StepVerdict::kNotServed:
      return end(ReplyStatus::kNotOwner);
    default:
      // This command or an earlier duplicate may have been committed. The sender retries with the same stamp.
      return end(ReplyStatus::kNotLeader);
  }
}

void OpenTransaction::end_with_redirect() {
  end(shard_.serving_term() == term_ ? ReplyStatus::kNotOwner : ReplyStatus::kNotLeader);
}

void OpenTransaction::end(ReplyStatus status, std::string_view reply) {
  stage_ = Stage::kEnded;
  on_ended_();
  for (const AtomicSender& sender : std::exchange(senders_, {})) {
    if (status != ReplyStatus::kQueued) {
      sender.done(status, reply);
    } else {
      sender.may_be_sent_back ? sender.done(status, {}) : sender.done(ReplyStatus::kDone, reply);
    }
  }
}

}  // namespace ringhold
