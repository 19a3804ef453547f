#include "dataserver/transactions/reserved_room.h"

#include <algorithm>

#include "dataserver/replica/transaction_limits.h"

namespace ringhold {

std::uint64_t ReservedRoom::margin_bytes() const {
  const MemoryBound bound = shard_.memory().bound();
  return bound.ceiling(shard_.store()) - bound.bytes_max;
}

// Returns the memory that locks have received automatically. Once that is half of margin_bytes(), further
// locks get none.
std::uint64_t ReservedRoom::bytes_granted_to_locks() const {
  return std::min(shard_.state().locks().locks().size() * limits::kReservedBytesPerLock, margin_bytes() / 2);
}

bool ReservedRoom::fits_in_memory(std::uint64_t bytes) const {
  return !shard_.memory().bound().is_above_ceiling(shard_.store(),
                                                   bytes_granted_to_locks() + reserved_bytes_ + bytes);
}

std::uint64_t ReservedRoom::bytes_granted_to_new_lock() const {
  if (shard_.memory().bytes_max() == 0) return UINT64_MAX;
  return bytes_granted_to_locks() < margin_bytes() / 2 && fits_in_memory(0) ? limits::kReservedBytesPerLock
                                                                            : 0;
}

void ReservedRoom::reserve(const ReserveStep& step, StepAnswered answered) {
  if (!is_locked(step.attempt)) return step_log_.answer_later(std::move(answered), {StepVerdict::kLost});
  if (reservations_.contains(step.attempt))
    return step_log_.answer_later(std::move(answered), {StepVerdict::kDone});
  const auto earlier =
      std::ranges::find(waiting_requests_, step.attempt, [](const Request& one) { return one.step.attempt; });
  if (earlier != waiting_requests_.end())
    return step_log_.answer_later(std::exchange(earlier->answered, std::move(answered)), {});
  waiting_requests_.push_back({step, clock_.turn_time(), std::move(answered)});
  serve_waiting_requests();
}

void ReservedRoom::release(const Id128& attempt) {
  if (empty() || is_locked(attempt)) return;
  if (const auto ended = reservations_.extract(attempt)) reserved_bytes_ -= ended.mapped().bytes;
  serve_waiting_requests();
}

// Drops the reservations of locks that have ended, possibly under another leader.
void ReservedRoom::tick() {
  std::erase_if(reservations_, [this](const auto& one) { return !is_locked(one.first); });
  reserved_bytes_ = 0;
  for (const auto& [attempt, reservation] : reservations_) reserved_bytes_ += reservation.bytes;
  serve_waiting_requests();
}

void ReservedRoom::serve_waiting_requests() {
  for (; !waiting_requests_.empty(); waiting_requests_.pop_front()) {
    Request& request = waiting_requests_.front();
    const std::optional<StepVerdict> verdict = decide_request(request);
    if (!verdict) return;
    if (*verdict == StepVerdict::kDone) {
      last_reserved_at_ = clock_.turn_time();
      reservations_[request.step.attempt] = {request.step.bytes, last_reserved_at_};
      reserved_bytes_ += request.step.bytes;
    }
    step_log_.answer_later(std::move(request.answered), {*verdict});
  }
}

std::optional<StepVerdict> ReservedRoom::decide_request(const Request& request) const {
  if (!shard_.leads() || !is_locked(request.step.attempt)) return StepVerdict::kLost;
  const std::uint64_t bytes = request.step.bytes;
  const MonoTime stuck_since = clock_.turn_time() - limits::kReserveTimeout;
  std::uint64_t ending_soon = 0;
  for (const auto& [attempt, other] : reservations_)
    ending_soon += other.since > stuck_since ? other.bytes : 0;
  // Ordinary writes ignore reservations, and may meanwhile use up everything except margin_bytes().
  const bool is_in_margin = bytes_granted_to_locks() + ending_soon + bytes <= margin_bytes();
  if (fits_in_memory(bytes) && (is_in_margin || ending_soon == 0)) return StepVerdict::kDone;
  const bool awaits_eviction =
      shard_.memory().needs_eviction() && std::max(request.since, last_reserved_at_) > stuck_since;
  return ending_soon > 0 || awaits_eviction ? std::nullopt : std::optional(StepVerdict::kTooLarge);
}

void ReservedRoom::report_waits(WaitReport& waits) const {
  if (!waiting_requests_.empty())
    waits.add(WaitName("transaction-memory"), waiting_requests_.front().since,
              "{} transactions across shards wait for memory", waiting_requests_.size());
}

}  // namespace ringhold
