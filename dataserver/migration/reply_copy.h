// ReplyCopy sends the replies that a shard has recorded under stamps to the target of a slot migration. It
// splits them into pieces, while commands continue to add and acknowledge records. The receiver merges each
// piece into the earlier pieces (ReplyRecords::add).
//
// The sessions are scanned in passes, and each pass sends what has changed since the previous pass. Every
// record is sent, so that the receiver recognises every retry. But a large reply is included only if its slot
// may be one of the moving slots. Records of an uncommitted batch are never sent.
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
  // `records` must outlive this object. `target` is the level of the receiving shard.
  ReplyCopy(const ReplyRecords& records, const SlotSet& slots, ReleaseLevel target)
      : records_(records), slots_(slots), target_level_(target) {}

  // Called when the slots have been frozen for their hand-over. Later records cannot concern these slots, and
  // are not sent.
  void on_fence() {
    last_change_before_fence_ = last_change_before_fence_.value_or(records_.committed_changes());
  }
  // Returns the next piece, encoded by ReplyRecords::write(). It has about `bytes_max` bytes, and at least
  // one record if any is left.
  std::string next(std::size_t bytes_max);
  // Returns an estimate of the number of bytes that are left to send.
  std::size_t bytes_left() const;
  bool is_done() const { return !pass_ && last_sent_change_ >= last_change_to_send(); }

 private:
  // The position of one scan over all recorded replies.
  struct Pass {
    std::uint64_t last_change = 0;  // The scan covers the changes up to this change number.
    std::uint64_t session = 0;  // The session id and sequence number of the stamp at which the scan resumes.
    std::uint64_t sequence = 0;
  };

  // Returns the number of the last change to the records that has to be sent.
  std::uint64_t last_change_to_send() const {
    return last_change_before_fence_.value_or(records_.committed_changes());
  }
  // Continues the current scan. Adds records to `piece`, and their size to `bytes`. Returns false if the
  // piece is full before the scan has ended.
  bool continue_pass(ReplyRecords& piece, std::size_t& bytes, std::size_t bytes_max);
  std::string_view reply_to_send(const ReplyRecords::Record& record) const;

  const ReplyRecords& records_;
  SlotSet slots_;
  ReleaseLevel target_level_;
  // ReplyRecords numbers its changes. All changes up to this number have been sent.
  std::uint64_t last_sent_change_ = 0;
  std::optional<Pass> pass_;  // The scan in progress, or nullopt if there is none.
  // The number of the last change before the slots were frozen. Nullopt until then.
  std::optional<std::uint64_t> last_change_before_fence_;
};

}  // namespace ringhold
