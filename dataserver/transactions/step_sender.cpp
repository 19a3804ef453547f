#include "dataserver/transactions/step_sender.h"

#include <algorithm>

#include "common/base/log.h"
#include "dataserver/replica/transaction_limits.h"

namespace ringhold {

std::string_view step_error(const StepAnswer& answer) {
  if (answer.verdict == StepVerdict::kEarly) return "its log has not reached the time of the commit";
  return answer.text.empty() ? "its leader could not log the step" : std::string_view(answer.text);
}

void StepSender::send(const Id128& shard, StepKind kind, std::string_view body, StepAnswered answered) {
  answered = shard_watch_.track(shard, std::move(answered));
  if (shard == shard_.served_shard()) return participant_.handle(kind, body, std::move(answered));
  if (remote_step_sender_ == nullptr) remote_step_sender_ = std::make_unique<Sender>(router_, /*client=*/0);
  const std::string id = shard.hex();
  const auto args = step_arguments(kind, id, body);
  answer_callbacks_[++next_tag_] = [this, shard, answered = std::move(answered)](StepAnswer answer) {
    if (answer.verdict == StepVerdict::kUnknown && !answer.text.empty()) log_failure(shard, answer);
    answered(std::move(answer));
  };
  remote_step_sender_->submit({command_row(CommandId::kTransactStep), args}, *this, next_tag_);
}

// The answer is deferred, because the router calls this function in the middle of its own work.
void StepSender::on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view /*arguments*/) {
  StepAnswered answered = std::move(answer_callbacks_.extract(tag).mapped());
  world_.scheduler.defer(
      [life = guard_.watch(), answered = std::move(answered), answer = typed_answer(reply)]() mutable {
        if (!life.expired()) answered(std::move(answer));
      });
}

void StepSender::abort(const Id128& shard, const Id128& attempt, StepAnswered answered) {
  send(shard, StepKind::kUnlock, encode_step(UnlockStep{.attempt = attempt}), std::move(answered));
}

Id128 StepSender::shard_or_successor(const Id128& shard, Slot slot) const {
  const Topology& topology = *shard_.placement().topology().current();
  return topology.find_shard(shard) != nullptr ? shard : topology.owner(slot).id;
}

std::string StepSender::name_of(const Id128& shard) const {
  const TopologyPtr& topology = shard_.placement().topology().current();
  const Shard* listed = topology == nullptr ? nullptr : topology->find_shard(shard);
  return listed != nullptr ? listed->name : shard.hex();
}

std::string StepSender::lock_timeout_reason(const Id128& shard) const {
  return fmt::format("shard '{}' has not locked its slots in time", name_of(shard));
}

void StepSender::log_failure(const Id128& shard, const StepAnswer& answer) {
  constexpr auto kWarningPause = std::chrono::seconds(10);
  if (world_.clock.turn_time() < next_warning_at_) return;
  next_warning_at_ = world_.clock.turn_time() + kWarningPause;
  log::warn("a step of a transaction has failed at shard '{}': {}", name_of(shard), step_error(answer));
}

// All retries share the ticks of one timer, so that transactions which paused together resume together and
// can share their locks again.
void StepSender::retry_later(std::function<void()> task, MonoTime failing_since) {
  if (retry_timer_ == nullptr) retry_timer_ = world_.scheduler.make_timer([this] { run_due_retries(); });
  const MonoTime now = world_.clock.turn_time();
  const MonoTime::duration failing_for = now - std::min(now, failing_since);
  retries_.emplace(now + std::min<MonoTime::duration>(failing_for / 4, limits::kStepRetryPauseMax),
                   std::move(task));
  if (!retry_timer_->active()) retry_timer_->start(limits::kStepRetryPause);
}

void StepSender::run_due_retries() {
  std::vector<std::function<void()>> due;
  while (!retries_.empty() && retries_.begin()->first <= world_.clock.turn_time())
    due.push_back(std::move(retries_.extract(retries_.begin()).mapped()));
  if (!retries_.empty()) retry_timer_->start(limits::kStepRetryPause);
  for (const std::function<void()>& retry : due) retry();
}

}  // namespace ringhold
