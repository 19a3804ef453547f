#include "tests/sim/everything/knobs.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "cluster/upstream/limits.h"
#include "dataserver/migration/limits.h"
#include "dataserver/replica/kept_read_limits.h"
#include "dataserver/replica/transaction_limits.h"
#include "dataserver/shard/limits.h"
#include "tests/sim/world/memory_caps.h"

namespace ringhold::sim {

namespace {

using limits::kKiB;
using limits::kMiB;

#define KNOB(name) #name, limits::name
#define CAP(name) #name, memory_caps.name
const KnobRow kKnobs[] = {
    {KNOB(arguments_max), 128},
    {KNOB(backup_chunk_bytes), 100, Bounds::kPiece},
    {KNOB(backup_part_bytes), 100, Bounds::kPiece},
    {KNOB(backup_slice_entries), 1},
    {KNOB(busy_clients_per_link), 1},
    {KNOB(changed_keys_max), 3},
    {KNOB(checked_value_bytes_max), kKiB},
    {KNOB(copy_page_bytes), 100, Bounds::kPiece},
    {KNOB(digests_kept), 16},
    {KNOB(durable_value_bytes_max), 256 * kKiB, Bounds::kMemory},
    {KNOB(entry_payload_bytes), 400, Bounds::kPiece},
    {KNOB(expiry_slice_keys), 1},
    {KNOB(free_backlog_bytes), 256 * kKiB, Bounds::kMemory},
    {KNOB(free_later_bytes_min), 100},
    {KNOB(free_slice_entries), 2},
    {KNOB(group_bytes_max), 200},
    {KNOB(group_copy_bytes), 200},
    {KNOB(group_keys_max), 4},
    {KNOB(group_members_max), 2},
    {KNOB(held_message_bytes_max), 100},
    {CAP(held_replies_bytes_max), kMiB, Bounds::kMemory},
    {KNOB(in_flight_commands_max), 2},
    {KNOB(kept_read_bytes_max), 16},
    {KNOB(loaded_scripts_max), 1},
    {KNOB(log_memory_bytes), 2 * kMiB, Bounds::kMemory},
    {KNOB(member_leaf_buckets_max), 32},
    {CAP(memory_overdraft_bytes), 512 * kKiB, Bounds::kMemory},
    {KNOB(move_bytes_max), 2 * kKiB},
    {KNOB(move_changed_bytes_max), 100},
    {KNOB(move_changed_max), 1},
    {KNOB(move_edited_bytes_min), 50},
    {CAP(move_edits_bytes_max), kKiB, Bounds::kMemory},
    {KNOB(move_piece_bytes), 100, Bounds::kPiece},
    {KNOB(move_replies_bytes_max), kKiB},
    {KNOB(move_slots_max), 1000},
    {KNOB(ordinary_command_bytes_max), 128 * kKiB, Bounds::kMemory},
    {CAP(reply_bytes_max), kMiB, Bounds::kMemory},
    {KNOB(reply_page_bytes), 16},
    {CAP(reply_records_bytes_max), kMiB, Bounds::kMemory},
    {KNOB(run_bytes_max), 100},
    {KNOB(run_commands_max), 2},
    {CAP(scratch_bytes_max), 512 * kKiB, Bounds::kMemory},
    {KNOB(script_memory_bytes_max), kMiB, Bounds::kMemory},
    {CAP(script_messages_bytes_max), 100},
    {CAP(script_reply_bytes_max), kMiB, Bounds::kMemory},
    {KNOB(script_slice_steps), 1},
    {KNOB(scripts_max), 3},
    {CAP(script_writes_bytes_max), 4 * kKiB, Bounds::kMemory},
    {KNOB(slow_reply_bytes_min), 200},
    {KNOB(slow_reply_piece_bytes), 100, Bounds::kPiece},
    {KNOB(small_copy_bytes), 50},
    {KNOB(touched_slots_max), 1},
    {KNOB(transaction_bytes_max), 4 * kKiB},
    {KNOB(transaction_commands_max), 4},
    {KNOB(transaction_reply_bytes_max), 256 * kKiB, Bounds::kMemory},
    {KNOB(unacknowledged_bytes_max), 100},
    {KNOB(undo_bytes_max), 16 * kKiB, Bounds::kMemory},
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
