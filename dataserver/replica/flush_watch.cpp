#include "dataserver/replica/flush_watch.h"

namespace ringhold {

namespace {

// The descriptions of restores and imports are shortened to this size, because a replica's list of flushes
// can hold twice limits::kKeptFlushesMax of them.
constexpr std::size_t kKeptTitleBytesMax = 200;

std::string encode_owners(const TenantTable& tenants, DatabaseSet databases) {
  if (!databases.meets(DatabaseSet::for_tenants())) return {};
  TenantTable owners = tenants;
  for (const Tenant& tenant : tenants.all()) {
    if (!tenant.all_databases().meets(databases)) owners.drop(tenant.name);
  }
  return owners.encode();
}

}  // namespace

FlushWatch::FlushWatch(ShardState& state, BeforeFlush before)
    : state_(state), on_before_flush_(std::move(before)) {
  state_.store().set_flush_witness(this);
  state_.loader().set_witness(this);
}

FlushWatch::~FlushWatch() {
  if (state_.store().flush_witness() != this) return;
  state_.store().set_flush_witness(nullptr);
  state_.loader().set_witness(nullptr);
}

void FlushWatch::before_flush(DatabaseSet databases) {
  FlushRecord record{.id = part.flush, .databases = databases};
  if (const Tenant* tenant = state_.store().tenants().owner(state_.store().database())) {
    record.tenant = tenant->id;
    record.tenant_name = tenant->name;
  }
  add(std::move(record));
}

void FlushWatch::before_load(const LoadSpec& spec, DatabaseSet databases) {
  // A shard that serves no slot and no database does not receive changes of functions.
  const bool has_libraries = spec.has_functions && state_.moves().served().any();
  add({.id = spec.flush_id(),
       .databases = databases,
       .cause = FlushCause::kLoad,
       .tenants = encode_owners(state_.store().tenants(), databases),
       .job = spec.name,
       .title = spec.title.substr(0, kKeptTitleBytesMax),
       .libraries = has_libraries ? state_.functions().all().size() : 0});
}

void FlushWatch::before_drop(const TenantTable& before, DatabaseSet databases) {
  for (const Tenant& tenant : before.all()) {
    const DatabaseSet own = tenant.all_databases() & databases;
    if (own.any())
      add({.id = tenant.id,
           .databases = own,
           .cause = FlushCause::kDrop,
           .tenants = encode_owners(before, own)});
  }
}

void FlushWatch::add(FlushRecord record) {
  const DatabaseSet databases = record.databases;
  const Store& store = state_.store();
  const SlotSet all_slots = ~SlotSet() >> (kUnitCount - kSlotCount);
  SlotSet units = databases.has({}) ? all_slots : SlotSet();
  databases.for_each([&units](Database database) {
    if (database.is_whole()) units.set(unit_of(database));
  });
  if (part.spared != nullptr) units &= ~*part.spared;
  const SlotSet served = units & state_.moves().served();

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
  records_.push_back(std::move(record));
  on_before_flush_(static_cast<std::uint32_t>(records_.size() - 1), units);
}

}  // namespace ringhold
