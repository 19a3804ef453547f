// CopySource answers COPY requests, with which a transaction's coordinator fetches the keys that it has
// locked. It packs the keys one page at a time, so that the shard can serve other clients in between. The
// keys cannot change while the lock is held, so nothing needs to be logged.
//
// Owned by the Participant.
#pragma once

#include <map>

#include "common/base/guard.h"
#include "dataserver/backup/key_pieces.h"
#include "dataserver/transactions/locked_key_reader.h"
#include "dataserver/transactions/step_log.h"

namespace ringhold {

// Returns true if the entry can be represented by a stand-in: a value with the same type and expiry, but only
// one element. A command that replaces the key must not be able to tell the difference.
bool has_stand_in(const Entry& entry);

class CopySource {
 public:
  CopySource(Clock& clock, LocalShard& shard, StepLog& log, LockedKeyReader& reader)
      : clock_(clock), shard_(shard), step_log_(log), reader_(reader) {}

  // Answers a COPY request with the page of keys that it asks for.
  void copy(CopyStep step, StepAnswered answered);
  // Returns that answer at once. Precondition: no script is paused, or the caller is that script.
  StepAnswer answer_to(const CopyStep& step);
  // Drops the state of each copy whose lock has been released.
  void drop_ended();
  bool empty() const { return open_copies_.empty(); }

 private:
  // The progress of copying the keys of one lock.
  struct OpenCopy {
    CopyStep request;  // The first request, minus the keys whose packing has started.
    KeyPacker packer;
    std::uint64_t pages_sent = 0;
    std::string last_page;  // Kept in case the COPY is repeated.

    bool has_more() const { return !request.keys.empty() || !request.replaced.empty() || !packer.empty(); }
  };

  // Returns the lock that the request names, or null if this leader does not hold that lock.
  const SlotLock* lock_of(const CopyStep& step) const;

  std::string pack_page(OpenCopy& open, UnixMs lock_time);
  // Removes the last name from `keys`, and returns that key's entry. Returns null if the key does not exist.
  const Entry* pop_key_and_find_entry(std::vector<std::string>& keys, UnixMs lock_time);

  Clock& clock_;
  LocalShard& shard_;
  StepLog& step_log_;
  LockedKeyReader& reader_;
  std::map<std::uint64_t, OpenCopy> open_copies_;  // Keyed by lock token.
  Guard guard_;
};

}  // namespace ringhold
