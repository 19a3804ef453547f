#include "dataserver/transactions/open_transaction.h"

#include <algorithm>

#include "common/base/bug.h"
#include "common/reactor/draw_id.h"
#include "common/resp/memory_errors.h"
#include "common/session/outcome.h"
#include "dataserver/commands/memory_bound.h"
#include "dataserver/replica/client_stamps.h"
#include "dataserver/transactions/reply_shape.h"

namespace ringhold {
namespace {

constexpr std::string_view kCopiesBeyondBuffers =
    "ERR a command on keys of several slots copies more than --buffer-memory lets through, and has written "
    "nothing; give its keys one hash tag, or use a database from 1 to 15";

// Whether the shard may have the lock.
bool may_hold_lock(const StepAnswer& answer) {
  return answer.verdict == StepVerdict::kDone || answer.verdict == StepVerdict::kTooLarge ||
         answer.verdict == StepVerdict::kUnknown;
}

}  // namespace

OpenTransaction::OpenTransaction(TransactionHome& home, const Call& call, AtomicSender sender,
                                 std::function<void()> ended)
    : home_(home),
      shard_(home.shard),
      row_(*call.row),
      resp_(call.resp),
      stamp_(call.row->is_read_only() ? Stamp() : *call.stamp),
      is_clients_stamp_(stamp_.sharing == StampSharing::kSame),
      home_slot_(slot_of(call.args[1])),
      term_(shard_.serving_term()),
      until_(sender.until),
      senders_{std::move(sender)},
      ended_(std::move(ended)) {
  stamp_.sharing = StampSharing::kNone;
  auto command = std::make_shared<Command>();
  command->bytes = encoded_arguments(call.args).view();
  INVARIANT(decode_arguments(command->bytes, command->args));
  command_ = std::move(command);
}

OpenTransaction::~OpenTransaction() {
  if (attempt_ != nullptr) attempt_->guard.end();
}

void OpenTransaction::join(AtomicSender sender) {
  until_ = std::max(until_, sender.until);
  senders_.push_back(std::move(sender));
}

// An attempt ends when its leader stops serving the home slot. So a later leader or owner knows that it is
// over.
bool OpenTransaction::is_at_home() const {
  return term_ != 0 && shard_.serving_term() == term_ && shard_.leads() &&
         shard_.placement().ownership().owns(home_slot_) &&
         shard_.placement().topology().current() != nullptr;
}

void OpenTransaction::check() {
  const MonoTime now = home_.world.clock.turn_time();
  if (phase_ == Phase::kRunning && attempt_->running != nullptr && now >= runs_until_) {
    attempt_->running->fail(
        "ERR a script on keys of several slots was ended after a second; it has had no effect");
    return shard_.scripts().end_now();
  }
  if (phase_ != Phase::kLocking) return;
  if (!is_at_home())
    return end(shard_.serving_term() == term_ ? ReplyStatus::kNotOwner : ReplyStatus::kNotLeader);
  if (now >= until_)
    refuse(fmt::format("CLUSTERDOWN {}; the command was not executed",
                       obstacle_.empty() ? "its slots were busy" : obstacle_));
}

// --- attempts ---

void OpenTransaction::begin() {
  if (phase_ != Phase::kLocking || attempt_ != nullptr) return;
  ShardState& state = shard_.state();
  const TransactionOutcome* earlier =
      broken(Bug::kCommitIgnoresStamp) ? nullptr : state.locks().outcome_with(stamp_);
  if (earlier != nullptr && is_at_home()) {
    if (!state.locks().is_in_log(earlier->attempt))
      return begin_later("an earlier copy of it is being committed");
    home_.completions.join(earlier->attempt, std::exchange(senders_, {}));
    return end(ReplyStatus::kDone);
  }
  check();
  if (phase_ != Phase::kLocking) return;
  const UnixMs now = shard_.log_time();
  if (stamp_.session != 0 && !state.records().is_new(stamp_, now) && !broken(Bug::kCommitIgnoresStamp))
    return refuse("CLUSTERDOWN the command has reached its shard too late, and was not executed");
  if (const std::string_view why =
          is_clients_stamp_ ? why_stamp_is_refused(state.records(), stamp_, now) : "";
      !why.empty())
    return refuse(why);
  if (state.locks().outcome_bytes() >= limits::kOutcomeBytesMax)
    return begin_later("too many committed transactions wait for other shards");
  plan();
}

void OpenTransaction::begin_later(std::string why) {
  give_up_attempt();
  count_decision(0);
  obstacle_ = std::move(why);
  home_.steps.retry_later(guard_.wrap([this] { begin(); }));
}

void OpenTransaction::plan() {
  Result<TransactionPlan> plan =
      plan_transaction(without_atomic(row_, command_->args), shard_.placement().topology().current());
  if (!plan) return refuse(plan.error().message);
  attempt_ = std::make_shared<Attempt>();
  attempt_->command = command_;
  attempt_->id = draw_id(home_.world.rng);
  attempt_->plan = std::move(*plan);
  attempt_->missing = attempt_->plan.shares.size();
  attempt_->grants.resize(attempt_->missing);
  home_.running.insert(attempt_->id);
  if (turn_ != nullptr || !attempt_->plan.has_copies()) return lock_all();
  obstacle_ = "too many transactions copy keys";
  (needs_large_copies_ ? home_.large_copies : home_.small_copies)
      .request(attempt_->guard.wrap([this](CopyTurns::Turn turn) {
        turn_ = std::move(turn);
        lock_all();
      }));
}

// Its LOCKs that are under way are given up when their answers come.
void OpenTransaction::give_up_attempt() {
  const std::shared_ptr<Attempt> attempt = std::exchange(attempt_, nullptr);
  if (attempt == nullptr) return;
  attempt->guard.end();
  home_.running.erase(attempt->id);
  for (std::size_t share = 0; share < attempt->grants.size(); ++share) {
    if (attempt->grants[share].verdict == StepVerdict::kDone)
      home_.steps.abort(attempt->plan.shares[share].shard, attempt->id);
  }
}

// --- locks ---

void OpenTransaction::lock_all() {
  const std::size_t first_shares = waits_for_locks_ ? 1 : attempt_->plan.shares.size();
  for (std::size_t share = 0; share < first_shares; ++share) lock(share);
}

void OpenTransaction::lock(std::size_t share) {
  const TransactionPlan& plan = attempt_->plan;
  const TransactionPlan::Share& own = plan.shares[share];
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(until_ - home_.world.clock.turn_time());
  const LockRequest request{
      .step = {{attempt_->id, shard_.served_shard(), home_slot_, plan.topology->version, own.slots},
               plan.row->is_read_only(),
               own.watched},
      .wait_ms = waits_for_locks_ ? static_cast<std::uint64_t>(std::max<std::int64_t>(left.count(), 1)) : 0,
      .resp = resp_,
      .copy_bytes_max =
          needs_large_copies_ ? limits::kCopyBytesMax : limits::kSmallCopyBytes / plan.shares.size(),
      .copied = own.copied,
      .probes = own.probes};
  obstacle_ = fmt::format("shard '{}' has not locked its slots in time", home_.steps.name_of(own.shard));
  const auto answered = [this, &steps = home_.steps, life = attempt_->guard.watch(), shard = own.shard,
                         id = attempt_->id, share, sent_at = home_.world.clock.now()](StepAnswer answer) {
    const bool is_wanted = !life.expired() && answer.verdict == StepVerdict::kDone;
    if (!is_wanted && may_hold_lock(answer)) steps.abort(shard, id);
    if (life.expired()) return;
    const ClockOffset clock = clock_offset_of(answer, {sent_at, home_.world.clock.now()});
    on_lock_answer(share, {std::move(answer), clock});
  };
  home_.steps.send(own.shard, StepKind::kLock, encode_step(request), answered);
}

void OpenTransaction::on_lock_answer(std::size_t share, LockGrant answer) {
  switch (answer.verdict) {
    case StepVerdict::kDone:
      attempt_->grants[share] = std::move(answer);
      if (--attempt_->missing == 0) return decide();
      if (waits_for_locks_) lock(share + 1);
      return;
    case StepVerdict::kChanged:
      // It is kept: the change may be that of an earlier copy of this command.
      return conclude(std::string(timeout_reply(resp_)), /*is_refusal=*/false);
    case StepVerdict::kTaken:
      if (std::exchange(waits_for_locks_, true)) return begin_later(obstacle_);
      give_up_attempt();
      return begin();
    case StepVerdict::kRefused:
      return refuse(answer.text);
    case StepVerdict::kTooLarge:
      return on_too_large(answer.text);
    case StepVerdict::kNotServed:
      return begin_later("a slot was still moving");
    default:
      return on_step_failed(answer);
  }
}

// A link's error speaks of the step. That the step was executed says nothing of the client's command.
void OpenTransaction::on_step_failed(const StepAnswer& answer) {
  if (is_passing_failure(answer)) return begin_later(obstacle_);
  const bool is_answer_dropped = answer.text == text_of_error(reply_too_large(true)) ||
                                 answer.text == text_of_error(reply_too_large(false));
  refuse(is_answer_dropped ? kCopiesBeyondBuffers : std::string_view(answer.text));
}

// `key` is empty if no single shard has too much.
void OpenTransaction::on_too_large(std::string_view key) {
  if (std::exchange(needs_large_copies_, true)) {
    return refuse(
        fmt::format("ERR a command on keys of several slots copies at most {} MB of them{}; give its keys "
                    "one hash tag, or use a "
                    "database from 1 to 15",
                    limits::kCopyBytesMax / limits::kMiB,
                    key.empty() ? "" : fmt::format(", and '{}' is the largest", key)));
  }
  give_up_attempt();
  turn_.reset();
  begin();
}

// --- the decision ---

void OpenTransaction::decide() {
  std::size_t copied_bytes = 0;
  for (const StepAnswer& grant : attempt_->grants) copied_bytes += grant.copies.size();
  if (copied_bytes > limits::kCopyBytesMax) return on_too_large({});
  // A server that ends abandons a paused script with its stack, so the store must forget the run on it.
  const auto delete_scratch = [](Store* store) {
    if (KeyEventQueue* const run = store->event_queue()) store->stop_observing(*run);
    store->set_event_queue(nullptr);
    std::default_delete<Store>()(store);
  };
  if (home_.scratch == nullptr)
    home_.scratch.reset(std::make_unique<Store>(StoreOptions{}).release(), delete_scratch);
  const CopyRun::Means means{*home_.scratch, home_.world.rng, &shard_.scripts(), &shard_.state().functions()};
  const auto work = [attempt = attempt_, scratch = home_.scratch, means, resp = resp_] {
    attempt->decision = decide_transaction(attempt->plan, attempt->grants, resp, means, attempt->running);
  };
  if (!attempt_->plan.runs_at_home()) {
    work();
    return on_decided();
  }
  run_when_possible(work);
}

void OpenTransaction::run_when_possible(const std::function<void()>& work) {
  obstacle_ = "a script is running";
  shard_.work().when_idle(attempt_->guard.wrap([this, work] {
    // A few words of a script may write megabytes.
    if (home_.decided_bytes >= limits::kDecidedBytesMax ||
        shard_.state().locks().outcome_bytes() >= limits::kOutcomeBytesMax) {
      obstacle_ = "too many large transactions are being committed";
      return home_.steps.retry_later(attempt_->guard.wrap([this, work] { run_when_possible(work); }));
    }
    phase_ = Phase::kRunning;
    runs_until_ = home_.world.clock.turn_time() + limits::kCopyRunTimeMax;
    // So a scan in one script goes on where that in another has ended.
    home_.scratch->reseed(shard_.store().seed(home_slot_));
    home_.scratch->encoding() = shard_.store().encoding();
    if (shard_.work().run(work, guard_.wrap([this] { on_decided(); }))) on_decided();
  }));
}

void OpenTransaction::on_decided() {
  phase_ = Phase::kLocking;
  turn_.reset();
  if (!attempt_->decision) return refuse(Error(attempt_->decision.error()).message);
  for (StepAnswer& grant : attempt_->grants) std::string().swap(grant.copies);
  count_decision(attempt_->decision->bytes());
  reserve_from(0);
}

void OpenTransaction::count_decision(std::size_t bytes) {
  home_.decided_bytes += bytes - std::exchange(decided_bytes_, bytes);
}

// One shard after the other, so that no two transactions wait for each other's room.
void OpenTransaction::reserve_from(std::size_t share) {
  const std::vector<std::uint64_t>& growth = attempt_->decision->growth;
  while (share < growth.size() && growth[share] <= attempt_->grants[share].reserved_bytes) ++share;
  if (share == growth.size()) return commit_decision();
  const Id128& shard = attempt_->plan.shares[share].shard;
  obstacle_ = fmt::format("shard '{}' has not reserved memory in time", home_.steps.name_of(shard));
  const auto answered = [this, share](const StepAnswer& answer) {
    if (answer.verdict == StepVerdict::kDone) return reserve_from(share + 1);
    answer.verdict == StepVerdict::kTooLarge ? refuse(no_room_error(*attempt_->plan.row))
                                             : on_step_failed(answer);
  };
  home_.steps.send(shard, StepKind::kReserve, encode_step(ReserveStep{attempt_->id, growth[share]}),
                   attempt_->guard.wrap(answered));
}

void OpenTransaction::commit_decision() {
  TransactionDecision decision = std::move(*attempt_->decision);
  CommitStep step;
  for (const StepAnswer& grant : attempt_->grants)
    step.not_before = std::max(step.not_before, grant.archive_time);
  if (std::ranges::all_of(decision.work, &std::string::empty)) {
    // All locks were held together, if this server still leads: the log shows that.
    give_up_attempt();
    return commit({}, *fill_shape(decision.reply_shape, {}), std::move(decision.messages));
  }
  step.outcome.attempt = attempt_->id;
  step.outcome.reply_shape = std::move(decision.reply_shape);
  for (std::size_t share = 0; share < decision.work.size(); ++share) {
    const TransactionPlan::Share& own = attempt_->plan.shares[share];
    step.outcome.parts.push_back(
        {own.shard, own.slots.front(), attempt_->grants[share].token, std::move(decision.work[share])});
  }
  commit(std::move(step), {}, std::move(decision.messages));
}

void OpenTransaction::refuse(std::string_view error) {
  conclude(encode_error(error), /*is_refusal=*/true);
}

void OpenTransaction::conclude(std::string reply, bool is_refusal) {
  give_up_attempt();
  commit({.is_refusal = is_refusal}, std::move(reply));
}

// `reply` is the client's if there are no parts.
void OpenTransaction::commit(CommitStep step, std::string reply, std::vector<SentMessage> messages) {
  if (!is_at_home())
    return end(shard_.serving_term() == term_ ? ReplyStatus::kNotOwner : ReplyStatus::kNotLeader);
  phase_ = Phase::kCommitting;
  step.outcome.home_slot = home_slot_;
  step.outcome.stamp = stamp_;
  step.outcome.is_clients_stamp = is_clients_stamp_;
  const bool is_kept =
      stamp_.session != 0 && !step.is_refusal && reply.size() <= ReplyRecords::reply_kept_max();
  if (step.outcome.parts.empty() && is_kept) step.outcome.reply_shape = reply;
  shard_.locks().begin_commit(home_slot_);
  home_.log.submit(
      StepKind::kCommit, encode_step(step), step.not_before,
      guard_.wrap([this, reply = std::move(reply), messages = std::move(messages)](const StepAnswer& answer) {
        shard_.locks().end_commit(home_slot_);
        on_committed(answer, reply, messages);
      }));
}

void OpenTransaction::on_committed(const StepAnswer& answer, const std::string& reply,
                                   std::vector<SentMessage> messages) {
  phase_ = Phase::kLocking;
  // From here on its outcome stands for the attempt, if it has one; its locks must not be given up.
  const bool may_have_outcome =
      answer.verdict == StepVerdict::kDone || answer.verdict == StepVerdict::kUnknown;
  const std::shared_ptr<Attempt> attempt = may_have_outcome ? std::exchange(attempt_, nullptr) : nullptr;
  if (attempt != nullptr) home_.running.erase(attempt->id);
  switch (answer.verdict) {
    case StepVerdict::kDone:
      if (attempt != nullptr) {
        home_.completions.join(attempt->id, std::exchange(senders_, {}), std::move(messages));
      } else if (!messages.empty()) {
        shard_.observers().notify(&ShardObserver::on_messages, messages);
      }
      return end(ReplyStatus::kDone, reply);
    case StepVerdict::kRepeated:
      return end(ReplyStatus::kDone, answer.text);
    case StepVerdict::kTooLate:
      return end(ReplyStatus::kTooLate);
    case StepVerdict::kNotServed:
      return end(ReplyStatus::kNotOwner);
    case StepVerdict::kTaken:
    case StepVerdict::kEarly:
      return begin_later("it could not be committed in time");
    default:
      return end(ReplyStatus::kNotLeader);
  }
}

void OpenTransaction::end(ReplyStatus status, std::string_view reply) {
  give_up_attempt();
  count_decision(0);
  phase_ = Phase::kEnded;
  turn_.reset();
  ended_();
  for (const AtomicSender& sender : std::exchange(senders_, {})) sender.done(status, reply);
}

}  // namespace ringhold
