// SlotWrites: knows which slots have writes that are not applied yet, and from which clients.
//
// It answers one question: can a read be served from the store, or must it wait for an earlier write of the
// same sender? Every write is counted, so the tables are small enough for the processor's cache: several
// slots share a counter, and so do several senders. If in doubt, the read has to wait.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "common/base/ids.h"
#include "dataserver/replica/touched_slots.h"

namespace ringhold {

// The sender of a write that the reads of all clients must follow.
inline constexpr std::uint64_t kAllSenders = UINT32_MAX;

class SlotWrites {
 public:
  void begin(std::uint64_t sender, const TouchedSlots& slots) {
    ++senders_[place_of(sender)];
    if (slots.is_all()) all_slots_.begin(short_of(sender));
    for (const Slot slot : slots.each()) places_[slot.value % kPlaces].begin(short_of(sender));
  }
  // Call it for each write after begin(), with the same arguments.
  void end(std::uint64_t sender, const TouchedSlots& slots) {
    --senders_[place_of(sender)];
    if (slots.is_all()) --all_slots_.count;
    for (const Slot slot : slots.each()) --places_[slot.value % kPlaces].count;
  }
  bool has(Slot slot) const { return places_[slot.value % kPlaces].count > 0 || all_slots_.count > 0; }
  // Whether a read by `sender` of `slot` (nullopt: of several slots) must wait for one of the writes.
  bool concern(std::uint64_t sender, std::optional<Slot> slot) const {
    if (senders_[place_of(sender)] == 0) return false;
    if (!slot || all_slots_.may_be_of(short_of(sender))) return true;
    return places_[slot->value % kPlaces].may_be_of(short_of(sender));
  }

 private:
  static constexpr std::size_t kPlaces = 4096;
  struct Writes {
    std::uint32_t sender = 0;  // short_of() it; two senders may share a value, which is safe
    std::uint32_t count : 31 = 0;
    std::uint32_t several_senders : 1 = 0;

    void begin(std::uint32_t by) {
      several_senders = count > 0 && (several_senders || sender != by);
      sender = by;
      ++count;
    }
    bool may_be_of(std::uint32_t by) const { return count > 0 && (several_senders || sender == by); }
  };
  static std::uint32_t short_of(std::uint64_t sender) {
    return static_cast<std::uint32_t>(sender ^ (sender >> 32U));
  }
  static std::size_t place_of(std::uint64_t sender) { return short_of(sender) % kPlaces; }

  std::vector<Writes> places_{kPlaces};                                       // by slot
  std::vector<std::uint32_t> senders_ = std::vector<std::uint32_t>(kPlaces);  // commands of each
  Writes all_slots_;
};

}  // namespace ringhold
