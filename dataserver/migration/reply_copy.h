// ReplyCopy: cuts a shard's kept replies into pieces for another shard, while commands add and acknowledge
// them. The receiver adds each piece to the earlier ones (ReplyRecords::add).
//
// It goes through the sessions in passes, and each pass takes what has changed since the one before. Every
// record is sent, so the receiver recognises every retry. A large reply goes along only if its slot may be
// among those that move. Records of a batch that is not committed yet are never sent.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "cluster/topology/slot_set.h"
#include "dataserver/replica/reply_records.h"

namespace ringhold {

class ReplyCopy {
 public:
  // `records` outlives it. `target`: the receiver's level. Below kLevelOfRepliesAhead, it takes one piece.
  ReplyCopy(const ReplyRecords& records, const SlotSet& slots, ReleaseLevel target)
      : records_(records), slots_(slots), target_(target) {}

  // The slots are fenced, so later records do not concern them.
  void on_fence() { last_change_ = last_change_.value_or(records_.committed_changes()); }
  // The next piece, as ReplyRecords::write makes it: about `bytes_max`, and at least one record if any is
  // left.
  std::string next(std::size_t bytes_max);
  // About what is left to send.
  std::size_t bytes_left() const;
  bool is_done() const { return !pass_ && sent_change_ >= newest_change(); }

 private:
  struct Pass {
    std::uint64_t last_change = 0;
    std::uint64_t session = 0;  // it goes on here
    std::uint64_t sequence = 0;
  };

  std::uint64_t newest_change() const { return last_change_.value_or(records_.committed_changes()); }
  // Adds to `piece` and `bytes`; false if they are full before the end of the pass.
  bool continue_pass(ReplyRecords& piece, std::size_t& bytes, std::size_t bytes_max);
  std::string_view reply_to_send(const ReplyRecords::Record& record) const;

  const ReplyRecords& records_;
  SlotSet slots_;
  ReleaseLevel target_;
  std::uint64_t sent_change_ = 0;  // the last one of the last complete pass
  std::optional<Pass> pass_;
  std::optional<std::uint64_t> last_change_;  // before the fence
};

}  // namespace ringhold
