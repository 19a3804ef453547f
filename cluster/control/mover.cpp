#include "cluster/control/mover.h"

#include <set>

#include "common/base/limits.h"

namespace ringhold::control {

namespace {

std::size_t givers_to(const Topology& topology, const Id128& to) {
  std::set<const Shard*> givers;
  for (std::uint32_t unit = 0; unit < topology.units(); ++unit) {
    const Shard& owner = topology.shards[topology.owner_of_unit(unit)];
    if (topology.shards[topology.wanted_of_unit(unit)].id == to && owner.id != to) givers.insert(&owner);
  }
  return givers.size();
}

}  // namespace

MoveStep Mover::next(const MoveFacts& facts) {
  const bool leads = facts.topology != nullptr && facts.term != 0;
  const Shard* own = leads ? facts.topology->find_shard(facts.shard) : nullptr;
  if (own == nullptr) {
    set_.reset();
    return MoveStep::kNone;
  }
  if (!is_current(facts)) set_.reset();
  // The fence is from an earlier leader, or from an attempt that was given up.
  if (facts.fence && (!set_ || facts.fence->attempt != set_->attempt)) return MoveStep::kTakeBack;
  if (own->leaves && !facts.topology->serves(*own))
    return facts.archive_waits ? MoveStep::kNone : MoveStep::kLeave;
  if (!set_) choose(facts, *own);
  if (!set_) return MoveStep::kNone;
  if (!set_->is_open) return MoveStep::kOpen;
  if (!facts.fence) {
    if (!facts.is_little_left) return MoveStep::kCopy;
    // The slots are not served until the authority has answered.
    return facts.authority_answers ? MoveStep::kFence : MoveStep::kNone;
  }
  return set_->is_whole ? MoveStep::kCommit : MoveStep::kCopy;
}

bool Mover::is_current(const MoveFacts& facts) const {
  const Shard* own = facts.topology == nullptr ? nullptr : facts.topology->find_shard(facts.shard);
  return set_ && own != nullptr && set_->attempt.term == facts.term && own->settled == set_->number &&
         (set_->slots & facts.pinned).none() && are_to_move(*facts.topology, set_->slots, own->id, set_->to);
}

// Chooses units with the same target, in ascending order.
void Mover::choose(const MoveFacts& facts, const Shard& own) {
  const Topology& topology = *facts.topology;
  if (topology.paused || topology.wanted.empty()) return;
  MoveSet set{.attempt = {facts.term, attempts_ + 1}, .number = own.settled};
  std::size_t count = 0;
  std::uint64_t bytes = 0;
  for (std::uint32_t unit = 0; unit < topology.units() && count < limits::move_slots_max; ++unit) {
    const Shard& owner = topology.shards[topology.owner_of_unit(unit)];
    const Shard& wanted = topology.shards[topology.wanted_of_unit(unit)];
    if (&owner != &own || &wanted == &own || facts.pinned[unit] || (count > 0 && wanted.id != set.to))
      continue;
    bytes += facts.bytes_of(unit);
    if (count > 0 && bytes > limits::move_bytes_max) break;
    set.to = wanted.id;
    set.slots.set(unit);
    ++count;
  }
  if (count == 0) return;
  set.givers = givers_to(topology, set.to);
  ++attempts_;
  set_ = set;
}

void Mover::on_taken(MoveStep step) {
  if (!set_) return;
  if (step == MoveStep::kOpen) set_->is_open = true;
  if (step == MoveStep::kEnd) set_->is_whole = true;
}

}  // namespace ringhold::control
