#include "dataserver/replica/shard_state.h"

#include <algorithm>
#include <utility>

#include "common/base/slot.h"
#include "dataserver/replica/shared_stamps.h"

namespace ringhold {

void ShardState::execute_part(const CommandRow& row, CommandContext& context, const Stamp& stamp) {
  run_part(row, context, stamp, moves_.served(), records_);
}

bool ShardState::meets_fence(const CommandRow& row, Args args, Database database) {
  if (row.routing == Routing::kScatter) return !row.is_read_only();
  if (!key_positions(row, args, positions_)) return false;
  return std::any_of(positions_.begin(), positions_.end(), [&](std::uint32_t at) {
    return moves_.fence()->slots[unit_of(slot_of(args[at], database))];
  });
}

void ShardState::apply_topology(TopologyPtr topology, const Id128& own) {
  // Earlier changes of imported slots are unknown here, so every watched key counts as changed.
  changed_keys_.end();
  moves_.apply_topology(std::move(topology), own, /*keys_move=*/level_ >= kLevelOfMoves);
}

bool ShardState::apply_move(std::string_view payload) {
  if (const std::optional<Fence> fence = decode_fence(payload); fence) {
    moves_.apply_fence(*fence);
    return true;
  }
  if (const std::optional<Arrival> step = decode_arrival(payload); step) {
    moves_.apply_arrival(*step, records_);
    // A shard with slots is sent each change of functions itself, and may be ahead of the other one.
    const bool keeps_own = level_ >= kLevelOfSharedStamps && moves_.served().any();
    if (level_ >= kLevelOfFunctions && step->step == Arrival::Step::kEnd && !keeps_own)
      functions_.on_arrival(step->functions, moves_.served().any());
  }
  return false;
}

}  // namespace ringhold
