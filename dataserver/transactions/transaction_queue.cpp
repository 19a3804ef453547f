#include "dataserver/transactions/transaction_queue.h"

#include <algorithm>

#include "common/resp/memory_errors.h"

namespace ringhold {
namespace limits {

// After a group, the next one waits for this part of its duration, but for no longer than the maximum.
constexpr int kGroupGatherShare = 10;
constexpr std::chrono::milliseconds kGroupGatherTimeMax{10};

}  // namespace limits

namespace {

std::size_t bytes_in_queue(const OpenTransaction& transaction) {
  return transaction.bytes() + LockGate::kWaiterBytes;
}

}  // namespace

// Collects the transactions that will share the next set of locks, up to the size limits.
class TransactionQueue::NextGroup {
 public:
  NextGroup(const Store& store, const HomeLimits& max, std::size_t size_max)
      : store_(store), bytes_max_(max.group_bytes), size_max_(size_max) {}

  bool empty() const { return members_.empty(); }
  bool is_full() const {
    return members_.size() >= size_max_ || keys_ >= limits::group_keys_max || bytes_ >= bytes_max_;
  }
  // A transaction that is not accepted now is not starved, because it is always accepted once it comes first.
  bool accepts(OpenTransaction& transaction) const {
    if (empty()) return true;
    if (script_seed_ && runs_scripts(transaction.row()) &&
        store_.seed(transaction.home_slot()) != *script_seed_)
      return false;
    return members_.size() < transaction.history().group_size_max && transaction.bytes() < bytes_max_ &&
           has_large_copies(transaction) == has_large_copies(*members_.front().transaction);
  }
  void add(PlannedTransaction member) {
    OpenTransaction& transaction = *member.transaction;
    size_max_ = std::min(size_max_, transaction.history().group_size_max);
    bytes_ += transaction.bytes();
    for (const TransactionPlan::Command& command : member.command->plan.commands)
      keys_ += command.keys.size();
    if (runs_scripts(transaction.row())) script_seed_ = store_.seed(transaction.home_slot());
    members_.push_back(std::move(member));
  }
  std::vector<PlannedTransaction> take() { return std::move(members_); }

 private:
  static bool has_large_copies(OpenTransaction& transaction) {
    return transaction.history().copies == AttemptHistory::Copies::kLarge;
  }

  const Store& store_;
  std::size_t bytes_max_;
  std::size_t size_max_;
  std::size_t keys_ = 0;
  std::size_t bytes_ = 0;
  // All copies share one store, whose hash seed determines the order of scans.
  std::optional<std::uint64_t> script_seed_;
  std::vector<PlannedTransaction> members_;
};

// --- into the queue ---

void TransactionQueue::add(const TransactionPtr& transaction) {
  const bool must_queue = transaction->has_been_sent_back() || transaction->locks_all_keys() ||
                          transaction->uses_silent_shard() || gathering_->active() ||
                          used_keys_.overlaps(transaction->names());
  used_keys_.add(transaction->names());
  if (must_queue) {
    transaction
        ->may_proceed();  // A command that was executed before gets its recorded reply without queueing.
  } else if (PlannedCommandPtr command = transaction->prepare()) {
    keys_tried_alone_.add(transaction->names());
    return start(AttemptKind::kTry, {PlannedTransaction{transaction, std::move(command)}});
  }
  enqueue(transaction, /*goes_first=*/false);
  start_group_soon();
}

// If `goes_first` is true, the transaction goes ahead of others that arrived in the same event-loop turn.
void TransactionQueue::enqueue(const TransactionPtr& transaction, bool goes_first) {
  if (transaction->is_open() && !transaction->history().is_charged_to_queue)
    charge_memory_or_refuse(*transaction);
  if (!transaction->is_open()) return forget(*transaction);
  const MonoTime position = transaction->queue_time();
  waiting_.emplace_hint(goes_first ? waiting_.lower_bound(position) : waiting_.upper_bound(position),
                        position, transaction);
  resume_later(transaction);
}

// The queue may use three eighths of --buffer-memory. New large transactions may not use the last eighth.
void TransactionQueue::charge_memory_or_refuse(OpenTransaction& transaction) {
  const bool is_preferred =
      transaction.has_been_sent_back() || transaction.bytes() < limits::kSmallTransactionBytes;
  if (queued_bytes_ >= home_.world.network.memory().limit() / 8 * (is_preferred ? 3U : 2U))
    return transaction.refuse(text_of_error(kNoBufferMemory));
  transaction.history().is_charged_to_queue = true;
  reserved_memory_.resize(queued_bytes_ += bytes_in_queue(transaction));
}

void TransactionQueue::resume_later(const TransactionPtr& transaction) {
  if (transaction->stage() != OpenTransaction::Stage::kPaused) return;
  const auto resume = [this, transaction] {
    if (transaction->stage() == OpenTransaction::Stage::kPaused)
      transaction->set_stage(OpenTransaction::Stage::kWaiting);
    start_group_soon();
  };
  home_.steps.retry_later(guard_.wrap(resume), transaction->paused_since());
}

void TransactionQueue::forget(OpenTransaction& transaction) {
  if (transaction.history().is_charged_to_queue)
    reserved_memory_.resize(queued_bytes_ -= bytes_in_queue(transaction));
  used_keys_.remove(transaction.names());
}

void TransactionQueue::remove(WaitingTransactions::iterator position) {
  if (!position->second->is_open()) forget(*position->second);
  waiting_.erase(position);
}

// --- out of the queue ---

bool TransactionQueue::is_ready(OpenTransaction& transaction) const {
  return transaction.stage() == OpenTransaction::Stage::kWaiting && !transaction.uses_silent_shard() &&
         !keys_tried_alone_.overlaps(transaction.names());
}

std::optional<PlannedTransaction> TransactionQueue::dequeue_and_plan(WaitingTransactions::iterator position) {
  PlannedTransaction taken{position->second, position->second->prepare()};
  taken.transaction->stage() == OpenTransaction::Stage::kPaused ? resume_later(taken.transaction)
                                                                : remove(position);
  if (taken.command == nullptr) return std::nullopt;
  return taken;
}

// The next transactions start in a later event-loop turn, so that the clients and commands that waited for
// the previous locks go first.
void TransactionQueue::start_group_soon() {
  if (group_started_at_ || gathering_->active() || waiting_.empty() ||
      std::exchange(is_start_scheduled_, true))
    return;
  home_.world.scheduler.post(guard_.wrap([this] {
    is_start_scheduled_ = false;
    start_group();
  }));
}

// The clients of a group tend to come back at once. If the next group left without them, two groups would
// alternate for good, and each would wait for the other.
void TransactionQueue::gather_next_group() {
  const auto time =
      std::chrono::floor<std::chrono::milliseconds>(home_.last_group_duration / limits::kGroupGatherShare);
  if (time.count() > 0) gathering_->start(std::min(time, limits::kGroupGatherTimeMax));
}

void TransactionQueue::start_group() {
  NextGroup group(home_.shard.store(), home_.max, limits::group_members_max);
  std::size_t contenders = 0;
  for (auto next = waiting_.begin(); next != waiting_.end() && !group.is_full();) {
    const auto position = next++;
    OpenTransaction& transaction = *position->second;
    const bool contends = std::ranges::any_of(
        transaction.names(), [this](LockName name) { return contended_slots_.test(name.slot.value); });
    if ((contends && contenders >= contending_transactions_max_) || !group.accepts(transaction) ||
        !is_ready(transaction))
      continue;
    std::optional<PlannedTransaction> taken = dequeue_and_plan(position);
    if (!taken) continue;
    if (contends) ++contenders;
    group.add(std::move(*taken));
  }
  if (!group.empty()) start(AttemptKind::kGroup, group.take());
}

void TransactionQueue::start(AttemptKind kind, std::vector<PlannedTransaction> members) {
  if (kind == AttemptKind::kGroup) group_started_at_ = home_.world.clock.turn_time();
  const std::uint64_t number = ++last_attempt_number_;
  const auto ended = [this, number, kind] { on_attempt_ended(number, kind); };
  (attempts_[number] = std::make_unique<GroupAttempt>(home_, kind, std::move(members), ended))->begin();
}

void TransactionQueue::on_attempt_ended(std::uint64_t number, AttemptKind kind) {
  const GroupMembers& members = attempts_.at(number)->members();
  home_.world.scheduler.defer(guard_.wrap([this, number] { attempts_.erase(number); }));
  for (auto member = members.all().rbegin(); member != members.all().rend(); ++member)
    enqueue(*member, /*goes_first=*/true);
  if (kind == AttemptKind::kTry) {
    keys_tried_alone_.remove(members.all().front()->names());
  } else {
    home_.last_group_duration =
        home_.world.clock.turn_time() - *std::exchange(group_started_at_, std::nullopt);
    update_contention_limit(members);
    if (members.all().size() - members.deferred_count() > 1) gather_next_group();
  }
  start_group_soon();
}

// Limits how many transactions on contended slots start together. If only a few get through each time,
// planning and locking for all the others again would take quadratic time.
void TransactionQueue::update_contention_limit(const GroupMembers& members) {
  const std::size_t settled = members.all().size() - members.deferred_count();
  const std::size_t wanted = members.deferred_count() > 0 ? 2 * settled : 4 * contending_transactions_max_;
  contending_transactions_max_ =
      std::min(std::max(wanted, limits::kGroupMembersMin), limits::group_members_max);
  if (contending_transactions_max_ == limits::group_members_max) contended_slots_.reset();
  for (const TransactionPtr& member : members.all()) {
    if (!member->is_open() || !member->history().was_left_for_next_group) continue;
    for (const LockName name : member->names()) contended_slots_.set(name.slot.value);
  }
}

void TransactionQueue::tick() {
  for (const auto& [number, attempt] : attempts_) attempt->check();
  for (auto next = waiting_.begin(); next != waiting_.end();) {
    const auto position = next++;
    if (!position->second->is_open()) remove(position);
  }
  start_group_soon();
}

void TransactionQueue::report_waits(WaitReport& waits) const {
  if (!waiting_.empty())
    waits.add(WaitName("transaction-queue"), waiting_.begin()->second->first_arrived_at(),
              "{} transactions across shards wait for earlier ones", waiting_.size());
}

}  // namespace ringhold
