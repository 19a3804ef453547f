// SlotWrites: knows which slots have writes that are not applied yet, and from which clients.
//
// It answers one question: can a read be served from the store, or must it wait for an earlier write of the
// same sender? Every write is counted, so the tables are small enough for the processor's cache: several
// slots share a counter, and so do several senders. If in doubt, the read has to wait.
//
// A read in the log counts, too, if a write ahead of it may change its reply. A later read of its sender would
// otherwise see an older state.
#pragma once

#include <algorithm>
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
    senders_[place_of(sender)].begin(short_of(sender));
    if (slots.is_all()) all_slots_.begin(short_of(sender));
    for (const Slot slot : slots.each()) places_[slot.value % kPlaces].begin(short_of(sender));
  }
  // Call it for each write after begin(), with the same arguments.
  void end(std::uint64_t sender, const TouchedSlots& slots) {
    --senders_[place_of(sender)].count;
    if (slots.is_all()) --all_slots_.count;
    for (const Slot slot : slots.each()) --places_[slot.value % kPlaces].count;
  }
  // Returns false, and counts nothing, if no write can change the reply of this read. If such reads counted,
  // a connection that always has a read in flight would never leave the log after its first write.
  [[gnu::noinline]] bool begin_read(std::uint64_t sender, const TouchedSlots& slots) {
    if (!slots.is_all() && std::ranges::none_of(slots.each(), [this](Slot slot) { return has(slot); }))
      return false;
    begin(sender, slots);
    if (slots.is_all()) ++reads_of_all_slots_;
    for (const Slot slot : slots.each()) ++reads_[slot.value % kPlaces];
    return true;
  }
  // Call it for each read for which begin_read() has returned true.
  [[gnu::noinline]] void end_read(std::uint64_t sender, const TouchedSlots& slots) {
    end(sender, slots);
    if (slots.is_all()) --reads_of_all_slots_;
    for (const Slot slot : slots.each()) --reads_[slot.value % kPlaces];
  }
  // Whether a write to the slot is not applied yet.
  bool has(Slot slot) const {
    return places_[slot.value % kPlaces].count > reads_[slot.value % kPlaces] ||
           all_slots_.count > reads_of_all_slots_;
  }
  // Whether a read by `sender` of `slot` (nullopt: of any slot) must wait for one of the commands.
  bool concern(std::uint64_t sender, std::optional<Slot> slot) const {
    if (!senders_[place_of(sender)].may_be_of(short_of(sender))) return false;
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

  std::vector<Writes> places_{kPlaces};   // by slot
  std::vector<Writes> senders_{kPlaces};  // by sender
  Writes all_slots_;
  // How many of the commands in `places_` and `all_slots_` are reads.
  std::vector<std::uint32_t> reads_ = std::vector<std::uint32_t>(kPlaces);
  std::uint32_t reads_of_all_slots_ = 0;
};

}  // namespace ringhold
