#include "dataserver/transactions/coordinator.h"

#include <algorithm>

#include "cluster/upstream/request.h"

namespace ringhold {

Coordinator::Coordinator(const World& world, LocalShard& shard, Router& router)
    : world_(world),
      shard_(shard),
      step_log_(world, shard),
      shard_watch_(world, shard,
                   {.poll =
                        [this](const Id128& polled, StepAnswered answered) {
                          step_sender_.send(polled, StepKind::kAsk, encode_step(AskStep{}),
                                            std::move(answered));
                        },
                    .changed = [this] { tick_soon(); }}),
      participant_(world, shard, step_log_, shard_watch_, running_attempts_),
      step_sender_(world, shard, router, participant_, shard_watch_),
      completions_(world, shard, step_sender_, step_log_),
      lock_recovery_(world, shard, step_sender_, participant_),
      home_{world, shard, step_sender_, step_log_, completions_, shard_watch_, running_attempts_} {}

KnownCommand Coordinator::as_local_transaction(const Call& call) {
  const KnownCommand inner = without_atomic(*call.row, call.args);
  const TopologyPtr& topology = shard_.placement().topology().current();
  if (inner.row == nullptr || topology == nullptr) return {};
  // The command may have been sent before with the same stamp. It may then have run as a transaction across
  // shards, if one of the slots had another owner at that time.
  const Stamp& stamp = *call.stamp;
  if (transactions_by_stamp_.contains({stamp.session, stamp.sequence}) ||
      shard_.state().locks().outcome_with(stamp) != nullptr)
    return {};
  // A read would not look for the reply that was kept for it.
  std::vector<std::uint32_t> keys;
  if ((inner.row->is_read_only() && shard_.state().records().has(stamp)) || !is_plain_on_keys(*inner.row) ||
      !key_positions(*inner.row, inner.args, keys))
    return {};
  if (shard_.accepts_all_keys())
    return !is_transaction(*inner.row) ||
                   reach_of(*inner.row, inner.args, /*on_copies=*/false) != KeyReach::kAllDatabases
               ? inner
               : KnownCommand{};
  const auto is_served = [&](std::uint32_t at) {
    return shard_.placement().ownership().owns(slot_of(inner.args[at]));
  };
  if (runs_scripts(*inner.row) || !std::ranges::all_of(keys, is_served)) return {};
  if (!is_transaction(*inner.row)) {
    const bool is_pop = inner.row->id == CommandId::kLmpop || inner.row->id == CommandId::kZmpop;
    return inner.row->routing == Routing::kSplit || is_pop ? inner : KnownCommand{};
  }
  const Result<TransactionPlan> plan = plan_transaction(inner, topology);
  return plan && !plan->has_copies() ? inner : KnownCommand{};
}

void Coordinator::begin(const Call& call, AtomicSender sender) {
  const StampKey name(call.row->is_read_only() ? 0 : call.stamp->session, call.stamp->sequence);
  if (const auto earlier = transactions_by_stamp_.find(name); earlier != transactions_by_stamp_.end())
    return earlier->second->join(std::move(sender));
  const std::uint64_t id = ++next_id_;
  const auto ended = [this, id, name] {
    transactions_by_stamp_.erase(name);
    world_.scheduler.defer(guard_.wrap([this, id] { open_transactions_.erase(id); }));
  };
  const TransactionPtr& transaction = open_transactions_[id] =
      std::make_shared<OpenTransaction>(home_, call, std::move(sender), ended);
  if (name.first != 0) transactions_by_stamp_[name] = transaction.get();
  queue_.add(transaction);
}

void Coordinator::handle_step(const Call& call, std::function<void(std::string_view reply)> done) {
  const std::string_view kind = call.args[kStepKindArgument];
  participant_.handle(static_cast<StepKind>(kind.empty() ? '-' : kind.front()), call.args[kStepBodyArgument],
                      [done = std::move(done)](const StepAnswer& answer) {
                        ByteBuffer bytes;
                        ReplyWriter reply(bytes, RespVersion::k2);
                        reply_with_answer(reply, answer);
                        done(bytes.view());
                      });
}

bool Coordinator::is_idle() const {
  return open_transactions_.empty() && queue_.is_idle() && completions_.empty() && participant_.is_idle() &&
         shard_.state().locks().empty();
}

// The tick is deferred, because the triggering events may occur while a log entry is being applied.
void Coordinator::tick_soon() {
  if (is_idle() || std::exchange(is_tick_scheduled_, true)) return;
  world_.scheduler.defer(guard_.wrap([this] {
    is_tick_scheduled_ = false;
    tick();
  }));
}

void Coordinator::tick() {
  if (is_idle()) return;
  if (step_sender_.has_busy_shard()) shard_.locks().record_overload();
  completions_.reconcile();
  for (const auto& [id, transaction] : open_transactions_) transaction->check();
  queue_.tick();
  lock_recovery_.tick();
  participant_.tick();
}

void Coordinator::report_waits(WaitReport& waits) const {
  queue_.report_waits(waits);
  completions_.report_waits(waits);
  lock_recovery_.report_waits(waits);
  participant_.room().report_waits(waits);
}

}  // namespace ringhold
