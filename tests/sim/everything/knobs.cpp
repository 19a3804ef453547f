#include "tests/sim/everything/knobs.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "cluster/upstream/limits.h"
#include "dataserver/migration/limits.h"
#include "dataserver/replica/kept_read_limits.h"
#include "dataserver/replica/transaction_limits.h"
#include "tests/sim/world/memory_caps.h"

namespace ringhold::sim {

namespace {

using limits::kKiB;
using limits::kMiB;

#define KNOB(name) #name, limits::name
#define CAP(name) #name, memory_caps.name
const KnobRow kKnobs[] = {
    {KNOB(kArgumentsMax), 128},
    {KNOB(kBackupChunkBytes), 100, Bounds::kPiece},
    {KNOB(kBackupPartBytes), 100, Bounds::kPiece},
    {KNOB(kBackupSliceEntries), 1},
    {KNOB(kBusyClientsPerLink), 1},
    {KNOB(kChangedKeysMax), 3},
    {KNOB(kCheckedValueBytesMax), kKiB},
    {KNOB(kCopyPageBytes), 100, Bounds::kPiece},
    {KNOB(kDigestsKept), 16},
    {KNOB(kEntryPayloadBytes), 400, Bounds::kPiece},
    {KNOB(kExpirySliceKeys), 1},
    {KNOB(kFreeBacklogBytes), 256 * kKiB, Bounds::kMemory},
    {KNOB(kFreeLaterBytesMin), 100},
    {KNOB(kFreeSliceEntries), 2},
    {KNOB(kGroupBytesMax), 200},
    {KNOB(kGroupCopyBytes), 200},
    {KNOB(kGroupKeysMax), 4},
    {KNOB(kGroupMembersMax), 2},
    {KNOB(kHeldMessageBytesMax), 100},
    {CAP(held_replies_bytes_max), kMiB, Bounds::kMemory},
    {KNOB(kInFlightCommandsMax), 2},
    {KNOB(kKeptReadBytesMax), 16},
    {KNOB(kLoadedScriptsMax), 1},
    {KNOB(kMemberLeafBucketsMax), 32},
    {CAP(memory_overdraft_bytes), 512 * kKiB, Bounds::kMemory},
    {KNOB(kMoveBytesMax), 2 * kKiB},
    {KNOB(kMoveChangedBytesMax), 100},
    {KNOB(kMoveChangedMax), 1},
    {KNOB(kMoveEditedBytesMin), 50},
    {CAP(move_edits_bytes_max), kKiB, Bounds::kMemory},
    {KNOB(kMovePieceBytes), 100, Bounds::kPiece},
    {KNOB(kMoveRepliesBytesMax), kKiB},
    {KNOB(kMoveSlotsMax), 1000},
    {KNOB(kReplicaCommandBytesMax), 256 * kKiB, Bounds::kMemory},
    {CAP(reply_bytes_max), kMiB, Bounds::kMemory},
    {KNOB(kReplyPageBytes), 16},
    {CAP(reply_records_bytes_max), kMiB, Bounds::kMemory},
    {KNOB(kRunBytesMax), 100},
    {KNOB(kRunCommandsMax), 2},
    {CAP(scratch_bytes_max), 512 * kKiB, Bounds::kMemory},
    {KNOB(kScriptMemoryBytesMax), kMiB, Bounds::kMemory},
    {CAP(script_messages_bytes_max), 100},
    {CAP(script_reply_bytes_max), kMiB, Bounds::kMemory},
    {KNOB(kScriptSliceSteps), 1},
    {KNOB(kScriptsMax), 3},
    {CAP(script_writes_bytes_max), 4 * kKiB, Bounds::kMemory},
    {KNOB(kSlowReplyBytesMin), 200},
    {KNOB(kSlowReplyPieceBytes), 100, Bounds::kPiece},
    {KNOB(kSmallCopyBytes), 50},
    {KNOB(kTouchedSlotsMax), 1},
    {KNOB(kTransactionBytesMax), 4 * kKiB},
    {KNOB(kTransactionCommandsMax), 4},
    {KNOB(kTransactionReplyBytesMax), 256 * kKiB, Bounds::kMemory},
    {KNOB(kUnacknowledgedBytesMax), 100},
    {KNOB(kUndoBytesMax), 16 * kKiB, Bounds::kMemory},
};
#undef KNOB
#undef CAP

// Each knob has random numbers of its own, so that a new one leaves the others as they were. The stream of
// scripts_max is called kScriptsMax. The seeds in canaries.txt depend on that spelling.
SimRng rng_of(std::uint64_t seed, const KnobRow& row) {
  std::string stream = "k";
  bool begins_word = true;
  for (const char c : row.name) {
    if (c != '_') stream += begins_word ? static_cast<char>(std::toupper(c)) : c;
    begins_word = c == '_';
  }
  return SimRng(seed, stream);
}

}  // namespace

ShrunkKnobs::ShrunkKnobs(std::uint64_t seed, bool has_large_values) {
  for (const KnobRow& row : kKnobs) {
    SimRng rng = rng_of(seed, row);
    const bool goes_by_values = has_large_values && row.bounds != Bounds::kCount;
    if (goes_by_values ? row.bounds == Bounds::kPiece : !rng.one_in(3)) continue;
    shrink(row, rng);
  }
}

ShrunkKnobs::ShrunkKnobs(std::uint64_t seed, std::span<const KnobRow> rows, bool all) {
  for (const KnobRow& row : rows) {
    SimRng rng = rng_of(seed, row);
    if (all || !rng.one_in(4)) shrink(row, rng);
  }
}

void ShrunkKnobs::shrink(const KnobRow& row, SimRng& rng) {
  usual_.emplace_back(&row.knob, row.knob);
  row.knob = std::min(row.knob, row.least + rng.below(3 * row.least + 1));
  text_ += fmt::format("{}{} {}", text_.empty() ? "" : ", ", row.name, row.knob);
}

ShrunkKnobs::~ShrunkKnobs() {
  for (const auto& [knob, value] : usual_) *knob = value;
}

}  // namespace ringhold::sim
