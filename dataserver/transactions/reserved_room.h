// ReservedRoom tracks the memory that a leader has promised for the writes of transactions across shards. A
// committed write cannot be refused, so each reservation counts until its lock is released. README.md#memory
// has the rules.
//
// Owned by the Participant.
#pragma once

#include <deque>
#include <map>

#include "common/reactor/wait_report.h"
#include "dataserver/transactions/step_log.h"

namespace ringhold {

class ReservedRoom {
 public:
  ReservedRoom(Clock& clock, LocalShard& shard, StepLog& log)
      : clock_(clock), shard_(shard), step_log_(log) {}

  // Returns how many bytes the holder of the newest lock may write without reserving more memory.
  std::uint64_t bytes_granted_to_new_lock() const;
  // Reserves memory for the writes under one lock, waiting for the memory if necessary. Requests are answered
  // in order of arrival. Each lock has at most one waiting request.
  void reserve(const ReserveStep& step, StepAnswered answered);
  // Drops the reservation of a lock. Call this when the lock's UNLOCK has finished.
  void release(const Id128& attempt);
  // Drops the reservations of locks that have ended, and answers the waiting requests that can be decided
  // now.
  void tick();
  bool empty() const { return reservations_.empty() && waiting_requests_.empty(); }
  void report_waits(WaitReport& waits) const;

 private:
  struct Reservation {
    std::uint64_t bytes = 0;
    MonoTime since{};  // When the memory was reserved.
  };
  struct Request {
    ReserveStep step;
    MonoTime since{};  // When the request arrived.
    StepAnswered answered;
  };

  void serve_waiting_requests();
  // Returns the answer to a request for memory, or nullopt if the request has to wait.
  std::optional<StepVerdict> decide_request(const Request& request) const;
  bool is_locked(const Id128& attempt) const { return shard_.state().locks().locks().contains(attempt); }
  // Returns the number of bytes between --max-memory and the hard memory limit above it.
  std::uint64_t margin_bytes() const;
  // Returns the total of the small amounts of memory that locks receive without asking.
  std::uint64_t bytes_granted_to_locks() const;
  // Returns true if `bytes` fit below the hard memory limit, in addition to the keys and all reservations.
  bool fits_in_memory(std::uint64_t bytes) const;

  Clock& clock_;
  LocalShard& shard_;
  StepLog& step_log_;
  std::map<Id128, Reservation> reservations_;  // Keyed by attempt id.
  std::uint64_t reserved_bytes_ = 0;           // The total size of `reservations_`.
  std::deque<Request> waiting_requests_;       // The requests that wait for memory, oldest first.
  MonoTime last_reserved_at_{};
};

}  // namespace ringhold
