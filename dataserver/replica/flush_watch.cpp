#include "dataserver/replica/flush_watch.h"

namespace ringhold {

FlushWatch::FlushWatch(ShardState& state, Before before) : state_(state), before_(std::move(before)) {
  state_.store().set_flush_witness(this);
}

FlushWatch::~FlushWatch() {
  if (state_.store().flush_witness() == this) state_.store().set_flush_witness(nullptr);
}

void FlushWatch::before_flush(DatabaseSet databases) {
  const Store& store = state_.store();
  const SlotSet all_slots = ~SlotSet() >> (kUnitCount - kSlotCount);
  SlotSet units = databases.has({}) ? all_slots : SlotSet();
  databases.for_each([&units](Database database) {
    if (database.is_whole()) units.set(unit_of(database));
  });
  if (part.spared != nullptr) units &= ~*part.spared;
  const SlotSet served = units & state_.moves().served();

  FlushRecord record{.id = part.flush, .databases = databases};
  record.slots = static_cast<std::uint32_t>((served & all_slots).count());
  databases.for_each([&](Database database) {
    std::uint64_t keys = store.figures(database).keys;
    if (database.is_whole()) {
      if (served[unit_of(database)]) record.whole.add(database);
      if (!units[unit_of(database)]) keys = 0;
    } else if (part.spared != nullptr) {
      for_each_unit(*part.spared & all_slots,
                    [&](std::uint32_t unit) { keys -= store.slot_size(first_slot_of(unit)); });
    }
    if (keys > 0) record.keys[database] = keys;
  });
  if (const Tenant* tenant = store.tenants().owner(store.database())) {
    record.tenant = tenant->id;
    record.tenant_name = tenant->name;
  }
  records_.push_back(std::move(record));
  before_(static_cast<std::uint32_t>(records_.size() - 1), units);
}

}  // namespace ringhold
