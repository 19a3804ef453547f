// RefusedWrites remembers the stamped writes of one link that were refused before they reached the log. A
// write that changed nothing and was answered like a read also counts as refused here.
//
// If the link breaks before a refusal arrives, the sender repeats the write, and the reason for the refusal
// may be gone by then. The repeated write must not take effect after a later command that was executed in the
// meantime. So just before the link's next command enters the log, each refusal is logged as the reply to its
// stamp. The refusal itself is sent at once, and it needs no log entry if the sender confirms its receipt
// before then.
//
// Each PeerSession owns one instance.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/limits.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

class RefusedWrites final : private ReplicaClient {
 public:
  explicit RefusedWrites(LocalShard& shard) : shard_(shard) {}
  ~RefusedWrites() override;
  RefusedWrites(const RefusedWrites&) = delete;
  RefusedWrites& operator=(const RefusedWrites&) = delete;

  // Records a refusal. `reply` is encoded in RESP. If the write was answered like a read because it changed
  // nothing, `idle` points to the command.
  void add(const Stamp& stamp, std::string_view reply, const Call* idle = nullptr);
  // Returns true if so many large replies are held that no further write should be answered like a read.
  bool is_full() const { return large_reply_bytes_ > limits::kRefusedWritesBytesMax; }
  bool empty() const { return refusals_.empty(); }
  // Submits the recorded refusals to the log. Must be called before `next` is submitted or starts to block.
  void log_before(const Call& next);

 private:
  struct Refusal {
    Stamp stamp;
    // The reply is shared, because a flood of refusals usually has a single reason.
    std::shared_ptr<const std::string> reply;
    // Set only for a large reply. When slots migrate, the stored reply moves with the slot of this key.
    std::optional<NamedKey> key;
  };

  // Returns true if the stamp `later` shows that the sender has received the refusal.
  static bool is_acknowledged(const Refusal& refusal, const Stamp& later);
  void push(Refusal refusal);
  Refusal pop();
  // Returns true if this server still serves the key's slot.
  bool is_slot_served(const NamedKey& key) const;
  void on_end(std::uint64_t tag, CommandEnd end, std::string_view text, const Stamp& stamp) override;

  LocalShard& shard_;
  // The refusals that have not been submitted to the log yet, oldest first.
  std::deque<Refusal> refusals_;
  // The total size of the replies whose Refusal::key is set.
  std::size_t large_reply_bytes_ = 0;
  // The number of refusals that were submitted to the log and have not ended yet.
  std::size_t submitted_count_ = 0;
};

}  // namespace ringhold
