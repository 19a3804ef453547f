// Keys to slots, exactly as Redis Cluster does it (cluster-spec, "Key distribution model" and "Hash tags").
#pragma once

#include <cstdint>
#include <string_view>

#include "common/base/database.h"
#include "common/base/ids.h"

namespace ringhold {

// CRC16-XMODEM: polynomial 0x1021, initial value 0, not reflected. crc16("123456789") == 0x31C3.
std::uint16_t crc16(std::string_view bytes);

// The part of `key` that is hashed: what stands between the first '{' and the first '}' after it, if that is
// not empty; else the whole key.
std::string_view hash_tag(std::string_view key);

Slot slot_of(std::string_view key);
// What that does on processors without carry-less multiplication.
Slot portable_slot_of(std::string_view key);

// --- whole databases ---
//
// Each has its own slots, numbered from kSlotCount on, so that its hash tables are small, too, and the order
// of its commands is kept per slot. They always have the same owner, and are never shown to clients.

inline constexpr std::uint32_t kSlotsOfDatabase = 1024;
inline constexpr std::uint32_t kAllSlots = kSlotCount + kWholeDatabases * kSlotsOfDatabase;
// Without those of tenants.
inline constexpr std::uint32_t kSharedSlots = kSlotCount + kSharedDatabases * kSlotsOfDatabase;

// The slots of a database: from the first up to, but not including, the end.
constexpr std::uint32_t first_slot(Database database) {
  return database.number == 0 ? 0 : kSlotCount + (database.number - 1U) * kSlotsOfDatabase;
}
constexpr std::uint32_t end_slot(Database database) {
  return kSlotCount + database.number * kSlotsOfDatabase;
}
constexpr Database database_of(Slot slot) {
  return {static_cast<std::uint8_t>(
      slot.value < kSlotCount ? 0 : (slot.value - kSlotCount) / kSlotsOfDatabase + 1)};
}
inline Slot slot_of(std::string_view key, Database database) {
  const Slot slot = slot_of(key);
  if (!database.is_whole()) return slot;
  return {static_cast<std::uint16_t>(first_slot(database) + slot.value % kSlotsOfDatabase)};
}

// A unit is what has an owner: a slot of database 0, or a whole database. They are numbered together: first
// the slots, then the databases.
inline constexpr std::uint32_t kUnitCount = kSlotCount + kWholeDatabases;
inline constexpr std::uint32_t kSharedUnits = kSlotCount + kSharedDatabases;

constexpr std::uint16_t unit_of(Slot slot) {
  return slot.value < kSlotCount ? slot.value
                                 : static_cast<std::uint16_t>(kSlotCount + database_of(slot).number - 1);
}
// Precondition: it is whole.
constexpr std::uint32_t unit_of(Database database) {
  return kSlotCount + database.number - 1U;
}
// The unit's slot, or the first slot of its database.
constexpr Slot first_slot_of(std::uint32_t unit) {
  const bool is_slot = unit < kSlotCount;
  const Database database{static_cast<std::uint8_t>(is_slot ? 0 : unit - kSlotCount + 1)};
  return {static_cast<std::uint16_t>(is_slot ? unit : first_slot(database))};
}
// Calls visit(Slot) for each slot of the unit.
template <typename Visit>
void for_each_slot_of(std::uint32_t unit, Visit&& visit) {
  const std::uint32_t first = first_slot_of(unit).value;
  const std::uint32_t count = unit < kSlotCount ? 1 : kSlotsOfDatabase;
  for (std::uint32_t i = 0; i < count; ++i) visit(Slot{static_cast<std::uint16_t>(first + i)});
}

}  // namespace ringhold
