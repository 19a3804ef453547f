// Participant is a shard's side of the two-phase commit. It handles the requests that a transaction's
// coordinator sends to this shard: LOCK, COPY, RESERVE and UNLOCK. It also handles ASK, with which another
// shard asks this shard's coordinator whether a lock is still needed. It does the work that only the leader
// performs, outside the log: waiting for locks and copying keys.
#pragma once

#include <map>
#include <set>

#include "common/base/guard.h"
#include "common/reactor/buffer_memory.h"
#include "dataserver/transactions/copy_source.h"
#include "dataserver/transactions/locked_key_reader.h"
#include "dataserver/transactions/reserved_room.h"
#include "dataserver/transactions/shard_watch.h"
#include "dataserver/transactions/step_log.h"

namespace ringhold {

class Participant {
 public:
  // `running` holds the ids of the two-phase commits that this server coordinates and that may still commit.
  Participant(const World& world, LocalShard& shard, StepLog& log, ShardWatch& watch,
              const std::set<Id128>& running)
      : world_(world), shard_(shard), step_log_(log), shard_watch_(watch), running_attempts_(running) {}

  // Handles one encoded request of a coordinator, and passes the answer to `answered`, which may be empty.
  void handle(StepKind kind, std::string_view body, StepAnswered answered);
  // Answers a COPY request of this server's own coordinator at once, even while its script is running.
  StepAnswer copy_now(const CopyStep& step) { return copy_source_.answer_to(step); }
  // Rejects all LOCK requests from the shard `home` that are waiting for their slots. That shard repeats the
  // requests that it still needs.
  void return_waiting_locks(const Id128& home);
  // Call this at regular intervals, and when a shard has stopped answering.
  void tick();
  bool is_idle() const {
    return pending_locks_.empty() && write_reservations_.empty() && copy_source_.empty();
  }
  // Returns the memory reservations for the writes of transactions.
  const ReservedRoom& room() const { return write_reservations_; }
  // Returns the largest key that a transaction has recently copied from this shard, if that key is large.
  CopiedKey large_copy() const { return locked_key_reader_.large_copy(); }

 private:
  // A LOCK that is waiting for its slots or is in the log. The same LOCK may arrive again in the meantime.
  struct PendingLock {
    LockRequest request;
    LockNames names;                    // The names of the request that will actually be locked.
    std::vector<StepAnswered> senders;  // One callback for each time that this LOCK has arrived.
    MonoTime arrived_at{};
    LockGate::Ticket ticket = 0;  // The LOCK's position among the requests that wait for locked slots.
    // The memory that is charged for this LOCK while it waits, or 0 if it has not had to wait.
    std::size_t charged_bytes = 0;
    // True once the LOCK has been submitted to the log.
    bool is_submitted = false;
  };

  void lock(LockRequest request, StepAnswered answered);
  // Makes the LOCK wait until its slots are free.
  void wait_in_line(PendingLock& open);
  // Narrows a LOCK that several transactions share, so that one unavailable slot does not hold up all of
  // them. It removes the slots that are migrating, and the slots whose current lock will not end soon.
  // Returns true if the shard has any lock that will not end soon.
  bool remove_unavailable_slots(PendingLock& open);
  void reject_if_waiting(Id128 attempt);
  // Returns the error with which this shard must refuse the LOCK, or an empty string.
  std::string_view refusal_reason(const LockRequest& request);
  void submit_lock(const Id128& attempt);
  // Answers a pending LOCK, and removes it from `pending_locks_`.
  void end_lock(const Id128& attempt, StepAnswer answer);
  // Adds this shard's memory limits, and the requested information about its keys, to the answer to a LOCK.
  void add_to_grant(const LockRequest& request, StepAnswer& grant);
  // Adds to the answer the times from which the coordinator estimates the offset of this shard's clock.
  void add_times(const PendingLock& lock, StepAnswer& grant);
  // Lists in the answer the slots of the request that have not been locked.
  void add_missing_slots(const LockRequest& request, std::span<const Slot> locked, StepAnswer& answer);
  void unlock(const UnlockStep& step, std::string_view body, StepAnswered answered);
  // Tells another shard whether a two-phase commit that this shard coordinates is over.
  void answer_ask(const AskStep& step, StepAnswered answered);
  // Returns the answer to a coordinator that checks whether this shard is responsive.
  StepAnswer answer_to_poll();

  World world_;
  LocalShard& shard_;
  StepLog& step_log_;
  ShardWatch& shard_watch_;
  const std::set<Id128>& running_attempts_;
  std::map<Id128, PendingLock> pending_locks_;  // Keyed by attempt id.
  ReservedRoom write_reservations_{world_.clock, shard_, step_log_};
  // The memory that the waiting LOCK requests use.
  std::size_t waiting_lock_bytes_ = 0;
  BufferMemory::Reservation reserved_memory_{world_.network.memory()};
  LockedKeyReader locked_key_reader_{world_.clock, shard_};
  // Answers the requests for pages of large copies.
  CopySource copy_source_{world_.clock, shard_, step_log_, locked_key_reader_};
  Guard guard_;
};

}  // namespace ringhold
