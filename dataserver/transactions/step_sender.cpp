#include "dataserver/transactions/step_sender.h"

#include "dataserver/replica/transaction_limits.h"

namespace ringhold {

void StepSender::send(const Id128& shard, StepKind kind, std::string_view body, StepAnswered answered) {
  answered = watch_.track(shard, std::move(answered));
  if (shard == shard_.served_shard()) return participant_.handle(kind, body, std::move(answered));
  if (sender_ == nullptr) sender_ = std::make_unique<Sender>(router_, /*client=*/0);
  const std::string id = shard.hex();
  const auto args = step_arguments(kind, id, body);
  sent_[++next_tag_] = std::move(answered);
  sender_->submit({command_row(CommandId::kTransactStep), args}, *this, next_tag_);
}

// In the middle of the router's work.
void StepSender::on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view /*arguments*/) {
  StepAnswered answered = std::move(sent_.extract(tag).mapped());
  world_.scheduler.defer(
      [life = guard_.watch(), answered = std::move(answered), answer = typed_answer(reply)]() mutable {
        if (!life.expired()) answered(std::move(answer));
      });
}

void StepSender::abort(const Id128& shard, const Id128& attempt, StepAnswered answered) {
  send(shard, StepKind::kUnlock, encode_step(UnlockStep{.attempt = attempt}), std::move(answered));
}

Id128 StepSender::present_shard(const Id128& shard, Slot slot) const {
  const Topology& topology = *shard_.placement().topology().current();
  return topology.find_shard(shard) != nullptr ? shard : topology.owner(slot).id;
}

std::string StepSender::name_of(const Id128& shard) const {
  const TopologyPtr& topology = shard_.placement().topology().current();
  const Shard* listed = topology == nullptr ? nullptr : topology->find_shard(shard);
  return listed != nullptr ? listed->name : shard.hex();
}

std::string StepSender::why_not_locked(const Id128& shard) const {
  return fmt::format("shard '{}' has not locked its slots in time", name_of(shard));
}

void StepSender::retry_later(std::function<void()> task) {
  if (retry_timer_ == nullptr) {
    retry_timer_ = world_.scheduler.make_timer([this] {
      for (const auto& retry : std::exchange(retries_, {})) retry();
    });
  }
  retries_.push_back(std::move(task));
  if (!retry_timer_->active()) retry_timer_->start(limits::kStepRetryPause);
}

}  // namespace ringhold
