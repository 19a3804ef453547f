// CopySource: answers COPY. It packs the keys of a lock one page at a time, so that the shard serves others
// in between. Nothing changes these keys while the lock is held, so this needs no log.
//
// Owned by the Participant.
#pragma once

#include <map>

#include "common/base/guard.h"
#include "dataserver/backup/key_pieces.h"
#include "dataserver/transactions/step_log.h"

namespace ringhold {

// Whether a value of one element, with the same type and deadline, looks the same to a command that replaces
// it.
bool has_stand_in(const Entry& entry);

class CopySource {
 public:
  CopySource(Clock& clock, LocalShard& shard, StepLog& log) : clock_(clock), shard_(shard), log_(log) {}

  void copy(CopyStep step, StepAnswered answered);
  // Drops what it holds for locks that have ended.
  void drop_ended();
  bool empty() const { return open_.empty(); }

 private:
  struct OpenCopy {
    CopyStep request;  // the first, without the keys that have been begun
    KeyPacker packer;
    std::uint64_t pages = 0;
    std::string last_page;  // for a COPY that comes again

    bool has_more() const { return !request.keys.empty() || !request.replaced.empty() || !packer.empty(); }
  };

  const SlotLock* lock_of(const CopyStep& step) const;
  StepAnswer answer_to(const CopyStep& step);
  std::string pack_page(OpenCopy& open, UnixMs lock_time);
  const Entry* take_key(std::vector<std::string>& keys, UnixMs lock_time);

  Clock& clock_;
  LocalShard& shard_;
  StepLog& log_;
  std::map<std::uint64_t, OpenCopy> open_;  // by token
  Guard guard_;
};

}  // namespace ringhold
