#include "dataserver/replica/touched_slots.h"

#include <cstdint>
#include <utility>

#include "cluster/peer/messages.h"
#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/base/slot.h"
#include "common/command/command_table.h"

namespace ringhold {

TouchedSlots TouchedSlots::one(Slot slot) {
  TouchedSlots touched;
  touched.one_ = slot;
  return touched;
}

TouchedSlots TouchedSlots::several(std::vector<Slot> slots) {
  if (slots.empty() || slots.size() > limits::touched_slots_max) return all();
  if (slots.size() == 1) return one(slots.front());
  if (broken("slot-forgotten")) slots.pop_back();
  TouchedSlots touched;
  touched.several_ = std::make_unique<const std::vector<Slot>>(std::move(slots));
  return touched;
}

TouchedSlots TouchedSlots::of(std::string_view arguments, Database database) {
  std::vector<std::string_view> args;
  if (!decode_arguments(arguments, args)) return all();
  const CommandRow* row = find_command(args).row;
  if (row == nullptr || (row->routing != Routing::kKeys && row->routing != Routing::kSplit)) return all();
  std::vector<std::uint32_t> positions;
  // Patterns lead to keys that nobody knows beforehand.
  if (row->keys.patterns || !key_positions(*row, args, positions)) return all();
  if (positions.size() > limits::touched_slots_max) return all();
  std::vector<Slot> slots;
  slots.reserve(positions.size());
  for (const std::uint32_t at : positions) slots.push_back(slot_of(args[at], database));
  return several(std::move(slots));
}

}  // namespace ringhold
