#include "dataserver/shard/memory_shares.h"

#include <algorithm>

#include "common/base/limits.h"

namespace ringhold {

void fit_limits_into(std::uint64_t buffer_bytes) {
  const auto lower = [](limits::Knob& knob, std::uint64_t most) {
    knob = std::min<std::uint64_t>(knob, most);
  };
  // Smaller shares would refuse ordinary commands, and save little.
  const std::uint64_t whole = std::max<std::uint64_t>(buffer_bytes, 32 * limits::kMiB);
  const std::uint64_t half = whole / 2;
  // A durable shard's largest value must fit.
  const std::uint64_t half_or_value =
      std::max<std::uint64_t>(half, limits::kReplicaCommandBytesMax + limits::kMiB);

  // A client whose buffer passes the whole is closed, and a leader holds a reply twice while it hands it on.
  lower(limits::kReplyBytesMax, half_or_value);
  lower(limits::kScriptReplyBytesMax, limits::kReplyBytesMax);
  lower(limits::kHeldRepliesBytesMax, whole);
  lower(limits::kReplyRecordsBytesMax, half);
  lower(limits::kScriptWritesBytesMax, half_or_value);
  lower(limits::kScriptMessagesBytesMax, half / 2);
  for (limits::Knob* knob :
       {&limits::kScratchBytesMax, &limits::kMemoryOverdraftBytes, &limits::kKeyEventsBytesMax,
        &limits::kMoveEditsBytesMax, &limits::kBackupSetAsideBytesMin, &limits::kHeldEntriesBytesMax})
    lower(*knob, half);
}

}  // namespace ringhold
