#include "dataserver/store/types/set/repeated_members.h"

#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "common/base/old_levels.h"
#include "dataserver/store/types/set/sets.h"

namespace ringhold::sets {

namespace {

// Every encoding of a set lists equal members next to each other.
std::vector<std::string> repeats_in(const SetMembers& set) {
  std::vector<std::string> repeats;
  std::optional<StringValue> last;
  set.for_each([&](const StringValue& member) {
    IntText scratch;
    if (last == member) repeats.emplace_back(member.text(scratch));
    last = member;
  });
  return repeats;
}

void remove_repeats_in(Store& store, Slot slot) {
  std::vector<std::pair<std::string, std::vector<std::string>>> found;
  const auto visit = [&](const Entry& entry) {
    if (entry.type() != ValueType::kSet) return;
    std::vector<std::string> repeats = repeats_in(SetMembers(entry, store.seed(slot)));
    if (!repeats.empty()) found.emplace_back(entry.key(), std::move(repeats));
  };
  store.scan(ScanPosition::start_of(slot), std::numeric_limits<std::size_t>::max(), visit, slot.value + 1U);
  for (const auto& [key, repeats] : found) {
    store.select(database_of(slot));
    // Use time 0, so that no key expires.
    remove(store, key, std::vector<std::string_view>(repeats.begin(), repeats.end()), 0);
  }
}

}  // namespace

void order_for_write(const Store& store, SetMembers& set) {
  if (store.level() < kLevelOfOneOrder) set.set_seed(store.options().seed);
}

void remove_repeated_members(Store& store) {
  const Database selected = store.database();
  for (std::uint32_t number = 0; number < kAllSlots; ++number) {
    const Slot slot{static_cast<std::uint16_t>(number)};
    if (store.slot_size(slot) > 0 && store.seed(slot) != store.options().seed) remove_repeats_in(store, slot);
  }
  store.select(selected);
}

}  // namespace ringhold::sets
