// StoppedTimes records the keys for which time stands still, because a transaction across shards has locked them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/base/lock_name.h"
#include "common/base/slot.h"

namespace ringhold {

class StoppedTimes {
 public:
  bool empty() const { return whole_count_ == 0 && named_.empty(); }

  // Precondition: time is not stopped under this name.
  void stop(LockName name, UnixMs time) {
    if (!name.is_whole()) return void(named_[name] = time);
    whole_.resize(kUnitCount, kRunning);
    whole_[unit_of(name.slot)] = time;
    ++whole_count_;
  }
  void resume(LockName name) {
    if (!name.is_whole()) return void(named_.erase(name));
    if (!whole_since(name.slot)) return;
    whole_[unit_of(name.slot)] = kRunning;
    --whole_count_;
  }

  // Returns the earliest time at which a key under this name was stopped, or nullopt if none is stopped.
  std::optional<UnixMs> since(LockName name) const {
    std::optional<UnixMs> time = whole_since(name.slot);
    for (auto one = named_.lower_bound(name); one != named_.end() && one->first.slot == name.slot; ++one) {
      if (!name.is_whole() && one->first != name) break;
      time = std::min(time.value_or(one->second), one->second);
    }
    return time;
  }
  // Returns true if time stands still for some key of the slot.
  bool has_slot(Slot slot) const { return !empty() && since(LockName::whole(slot)).has_value(); }
  bool has_key(std::string_view key, Slot slot) const {
    return has_slot(slot) && since(LockName::of(key, slot)).has_value();
  }
  // Returns the time by which the key may be removed at `now`.
  UnixMs time_of(std::string_view key, Slot slot, UnixMs now) const {
    return has_slot(slot) ? std::min(now, since(LockName::of(key, slot)).value_or(now)) : now;
  }

  // Calls visit(Slot) once for each slot that has a stopped key.
  template <typename Visit>
  void for_each_slot(const Visit& visit) const {
    for (std::uint32_t unit = 0; whole_count_ > 0 && unit < kUnitCount; ++unit) {
      if (whole_[unit] != kRunning) for_each_slot_of(unit, visit);
    }
    std::optional<Slot> last;
    for (const auto& [name, time] : named_) {
      if (last != name.slot && !whole_since(name.slot)) visit(name.slot);
      last = name.slot;
    }
  }

 private:
  static constexpr UnixMs kRunning = -1;

  std::optional<UnixMs> whole_since(Slot slot) const {
    if (whole_count_ == 0 || whole_[unit_of(slot)] == kRunning) return std::nullopt;
    return whole_[unit_of(slot)];
  }

  std::vector<UnixMs> whole_;  // By unit. Empty until a whole slot is stopped.
  std::size_t whole_count_ = 0;
  std::map<LockName, UnixMs> named_;
};

}  // namespace ringhold
