#include "dataserver/replica/step_fields.h"

#include <algorithm>
#include <functional>

#include "common/base/slot.h"

namespace ringhold::step_fields {
namespace {

// This is added to the home slot of a claim whose keys follow its slots.
constexpr std::uint64_t kClaimHasKeys = kSlotCount;

}  // namespace

void write_time(WireWriter& out, UnixMs time) {
  out.varint(static_cast<std::uint64_t>(time));
}

bool read_time(WireReader& in, UnixMs& time) {
  time = static_cast<UnixMs>(in.varint());
  return time >= 0;
}

bool read_slot(WireReader& in, Slot& slot) {
  const std::uint64_t number = in.varint();
  slot.value = static_cast<std::uint16_t>(number);
  return number < kAllSlots && LockName::whole(slot).slot == slot;
}

bool read_home_slot(WireReader& in, Slot& slot) {
  return read_slot(in, slot) && slot.value < kSlotCount;
}

void write_slot_list(WireWriter& out, const std::vector<Slot>& slots) {
  out.varint(slots.size());
  for (const Slot slot : slots) out.varint(slot.value);
}

bool read_slot_list(WireReader& in, std::vector<Slot>& slots) {
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    if (!read_slot(in, slots.emplace_back())) return false;
  }
  return in.ok();
}

void write_texts(WireWriter& out, const std::vector<std::string>& texts) {
  out.varint(texts.size());
  for (const std::string& text : texts) out.bytes(text);
}

bool read_texts(WireReader& in, std::vector<std::string>& texts) {
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) texts.emplace_back(in.bytes());
  return in.ok();
}

void write_claimed_keys(WireWriter& out, const LockClaim& claim) {
  out.u8(claim.admits_reads ? 1 : 0);
  out.varint(claim.keys.size());
  for (const LockName name : claim.keys) {
    out.varint(name.slot.value);
    out.u32(name.hash);
  }
}

bool read_claimed_keys(WireReader& in, LockClaim& claim) {
  claim.admits_reads = in.u8() != 0;
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    LockName& name = claim.keys.emplace_back();
    if (!read_slot(in, name.slot)) return false;
    name.hash = in.u32();
  }
  return in.ok() &&
         std::ranges::adjacent_find(claim.keys, std::ranges::greater_equal()) == claim.keys.end() &&
         (claim.keys.empty() || slots_of(claim.keys) == claim.slots);
}

void write_claim(WireWriter& out, const LockClaim& claim, bool with_keys) {
  with_keys = with_keys && (!claim.keys.empty() || claim.admits_reads);
  out.id(claim.attempt);
  out.id(claim.home);
  out.varint(claim.home_slot.value + (with_keys ? kClaimHasKeys : 0));
  write_version(out, claim.version);
  write_slot_list(out, claim.slots);
  if (with_keys) write_claimed_keys(out, claim);
}

bool read_claim(WireReader& in, LockClaim& claim) {
  claim.attempt = in.id();
  claim.home = in.id();
  const std::uint64_t home_slot = in.varint();
  if (home_slot >= kClaimHasKeys + kSlotCount) return false;
  claim.home_slot.value = static_cast<std::uint16_t>(home_slot % kClaimHasKeys);
  claim.version = read_version(in);
  return read_slot_list(in, claim.slots) && !claim.slots.empty() &&
         (home_slot < kClaimHasKeys || read_claimed_keys(in, claim));
}

}  // namespace ringhold::step_fields
