#include "dataserver/replica/client_order.h"

#include <cstdint>
#include <map>

#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/base/slot.h"
#include "common/command/envelopes.h"
#include "dataserver/replica/shared_stamps.h"

namespace ringhold {

namespace {

// These constants are part of the replicated state, so do not change them.
constexpr std::uint8_t kOrderMark = 3;
constexpr std::uint64_t kMarkSessionOffset = 0x51ed270b9f3c8d47;

using KeysBySlot = std::map<std::uint64_t, std::string_view>;

// Returns the slots of a write, each with one of its keys. The leader may log a write's result instead of the
// write. That result names one of these slots. So the followers find no later write on that slot if the
// leader has found none.
KeysBySlot slots_to_mark(const CommandRow& row, Envelope::Args args, Database database) {
  KeysBySlot slots;
  std::vector<std::uint32_t> positions;
  const auto add_keys = [&](const CommandRow& one, Envelope::Args words) {
    if (!key_positions(one, words, positions)) return;
    for (const std::uint32_t at : positions) slots.emplace(slot_of(words[at], database).value, words[at]);
  };
  add_keys(row, args);
  if (row.id == CommandId::kCallScript) for_each_command(row, args, add_keys);
  return slots;
}

}  // namespace

Stamp first_mark_of(const Stamp& stamp) {
  Stamp first = first_record_of(stamp);
  first.session += kMarkSessionOffset;
  return first;
}

std::vector<OrderMark> marks_of(const BatchCommand& write, const CommandRow& row,
                                std::span<const std::string_view> args) {
  std::vector<OrderMark> marks;
  if (write.stamp.sequence <= write.stamp.acknowledged_below || broken("client-stamp-overtaken"))
    return marks;
  const KeysBySlot slots = slots_to_mark(row, args, write.database);
  for (auto next = slots.begin(); next != slots.end();) {
    Stamp stamp = first_mark_of(write.stamp);
    const auto [slot, key] = *next;
    stamp.sequence += slot % kSlotCount;
    ByteBuffer bytes;
    WireWriter out(bytes);
    out.u8(kOrderMark);
    while (next != slots.end() && bytes.size() + kVarintBytesMax <= limits::kSmallReplyBytes)
      out.varint(next++->first);
    marks.push_back({stamp, key, std::string(bytes.view())});
  }
  return marks;
}

bool is_overtaken(const ReplyRecords& records, const BatchCommand& write, const CommandRow& row,
                  std::span<const std::string_view> args) {
  if (records.has(write.stamp)) return false;
  Stamp after = first_mark_of(write.stamp);
  after.sequence += kSlotCount;
  const std::vector<std::string_view> marks = records.kept_from(after, UINT64_MAX);
  if (marks.empty()) return false;
  const KeysBySlot slots = slots_to_mark(row, args, write.database);
  for (const std::string_view mark : marks) {
    // Skip records that are not marks. If the database was closed for a restore or import, an error reply was
    // recorded instead of the mark.
    WireReader in(mark);
    if (in.u8() != kOrderMark) continue;
    while (in.ok() && in.left() > 0) {
      if (slots.contains(in.varint())) return true;
    }
  }
  return false;
}

}  // namespace ringhold
