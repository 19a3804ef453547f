// LockCounts counts how often each lock name is held or awaited, and answers whether another name overlaps with these.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <unordered_map>
#include <vector>

#include "common/base/lock_name.h"
#include "common/base/slot.h"

namespace ringhold {

class LockCounts {
 public:
  bool empty() const { return total_ == 0; }

  void add(std::span<const LockName> names) {
    units_.resize(kUnitCount);
    total_ += names.size();
    for (const LockName name : names) {
      ++units_[unit_of(name.slot)].all;
      ++(name.is_whole() ? units_[unit_of(name.slot)].whole : named_[id_of(name)]);
    }
  }
  // Precondition: the names have been added.
  void remove(std::span<const LockName> names) {
    total_ -= names.size();
    for (const LockName name : names) {
      --units_[unit_of(name.slot)].all;
      if (name.is_whole()) {
        --units_[unit_of(name.slot)].whole;
      } else if (const auto found = named_.find(id_of(name)); --found->second == 0) {
        named_.erase(found);
      }
    }
  }

  bool overlaps(LockName name) const {
    if (empty()) return false;
    const Unit& unit = units_[unit_of(name.slot)];
    return unit.all > 0 && (name.is_whole() || unit.whole > 0 || named_.contains(id_of(name)));
  }
  bool overlaps(std::span<const LockName> names) const {
    return !empty() && std::ranges::any_of(names, [this](LockName name) { return overlaps(name); });
  }
  // Returns true if a name belongs to one of these slots or unsharded databases.
  template <typename Units>
  bool has_any_unit(const Units& units) const {
    for (std::uint32_t unit = 0; !empty() && unit < kUnitCount; ++unit) {
      if (units_[unit].all > 0 && units[unit]) return true;
    }
    return false;
  }

 private:
  struct Unit {
    std::uint32_t all = 0;
    std::uint32_t whole = 0;
  };
  static std::uint64_t id_of(LockName name) { return std::uint64_t{name.slot.value} << 32U | name.hash; }

  std::vector<Unit> units_;  // Empty until the first name is added.
  std::unordered_map<std::uint64_t, std::uint32_t> named_;
  std::size_t total_ = 0;
};

}  // namespace ringhold
