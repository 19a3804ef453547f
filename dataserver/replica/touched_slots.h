// TouchedSlots: the slots that a command in the log concerns: one as a rule, several for MSET or DEL, all for
// FLUSHALL.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "common/base/database.h"
#include "common/base/ids.h"

namespace ringhold {

class TouchedSlots {
 public:
  static TouchedSlots all() { return {}; }
  static TouchedSlots one(Slot slot);
  // `slots` may be in any order, with duplicates. More than limits::touched_slots_max count as all slots.
  static TouchedSlots several(std::vector<Slot> slots);
  // The slots of a command's keys. `arguments`: encode_arguments.
  static TouchedSlots of(std::string_view arguments, Database database = {});

  bool is_all() const { return !one_ && several_ == nullptr; }
  // Empty if the command concerns all slots.
  std::span<const Slot> each() const {
    if (one_) return {&*one_, 1};
    return several_ == nullptr ? std::span<const Slot>() : std::span<const Slot>(*several_);
  }

 private:
  TouchedSlots() = default;

  std::optional<Slot> one_;
  std::unique_ptr<const std::vector<Slot>> several_;  // separate, because few commands have several
};

}  // namespace ringhold
