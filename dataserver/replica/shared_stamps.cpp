#include "dataserver/replica/shared_stamps.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cluster/peer/messages.h"
#include "common/base/limits.h"
#include "common/base/slot.h"
#include "common/command/scatter_traits.h"
#include "dataserver/commands/command_events.h"

namespace ringhold {

namespace {

// These constants are part of the replicated state, so do not change them.
constexpr std::uint8_t kFlushRecord = 1;
constexpr std::uint8_t kKeysRecord = 2;
constexpr unsigned kUnitBits = 15;
constexpr unsigned kCommandBits = 48;
constexpr std::uint64_t kSlotSessionOffset = 0x9e3779b97f4a7c15;
// Records are kept this much longer than their deadline, because the pieces of a split command run on
// different shards, whose clocks may differ.
constexpr UnixMs kSlotRecordGraceMs = 1000;
static_assert(kUnitCount < 1U << kUnitBits);
static_assert(kSlotRecordGraceMs >= 2 * limits::kClockSkewMax.count());

// The slots that earlier pieces of a split command have already handled.
struct DoneSlots {
  SlotSet flushed;
  std::map<std::uint16_t, std::uint64_t> counts;  // The number of keys counted in each slot.
};

DoneSlots done_slots(const ReplyRecords& records, const Stamp& stamp) {
  DoneSlots done;
  for (const std::string_view record : records.kept_from(first_record_of(stamp), kUnitCount)) {
    WireReader in(record);
    if (in.u8() == kFlushRecord) done.flushed |= read_slots(in);
    while (in.ok() && in.left() > 0) {
      const auto slot = static_cast<std::uint16_t>(in.varint());
      done.counts[slot] = in.varint();
    }
  }
  return done;
}

void keep_slots(ReplyRecords& records, const Stamp& stamp, std::uint32_t first_unit,
                const ByteBuffer& record) {
  Stamp own = first_record_of(stamp);
  own.sequence += first_unit;
  records.set_kind(own.session, records.kind_of(stamp.session));
  records.look_up(own, 0);  // The look-up drops the acknowledged records.
  records.keep(own, record.view());
}

// Runs the handler with `args` instead of the command's own arguments, and returns the reply.
std::string run_instead(const CommandRow& row, CommandContext& context,
                        std::span<const std::string_view> args) {
  ByteBuffer& out = context.reply.out();
  const std::size_t start = out.size();
  const auto own = std::exchange(context.args, args);
  run_handler(row, context);
  context.args = own;
  std::string reply(out.view().substr(start));
  out.truncate(start);
  return reply;
}

void run_on_new_slots(const CommandRow& row, CommandContext& context, const Stamp& stamp,
                      ReplyRecords& records) {
  const auto args = context.args;
  const auto stride = static_cast<std::size_t>(row.keys.step);
  if ((args.size() - 1) % stride != 0) return run_handler(row, context);
  const DoneSlots done = done_slots(records, stamp);
  std::map<std::uint16_t, std::uint64_t> known;
  std::map<std::uint16_t, std::uint64_t> added;
  std::vector<std::string_view> rest = {args.front()};
  for (std::size_t at = 1; at < args.size(); at += stride) {
    const std::uint16_t slot = slot_of(args[at]).value;
    if (const auto found = done.counts.find(slot); found != done.counts.end()) {
      known.insert(*found);
    } else if (row.gather == Gather::kSum) {
      const std::string_view one[] = {args.front(), args[at]};
      added[slot] += run_instead(row, context, one) == ":1\r\n" ? 1U : 0U;
    } else {
      added[slot] = 0;
      for (std::size_t word = at; word < at + stride; ++word) rest.push_back(args[word]);
    }
  }
  if (rest.size() > 1) {
    const std::string reply = run_instead(row, context, rest);
    if (reply.starts_with('-')) return context.reply.raw(reply);
  }
  ByteBuffer record;
  WireWriter out(record);
  out.u8(kKeysRecord);
  std::uint64_t sum = 0;
  for (const auto& [slot, count] : known) sum += count;
  for (const auto& [slot, count] : added) {
    sum += count;
    out.varint(slot);
    out.varint(count);
  }
  if (!added.empty()) keep_slots(records, stamp, added.begin()->first, record);
  row.gather == Gather::kSum ? context.reply.integer(static_cast<std::int64_t>(sum)) : context.reply.ok();
}

// Clears the selected database, except for the slots in `spared`.
void flush_except(CommandContext& context, const SlotSet& spared, bool has_new_units) {
  Store& store = context.store;
  const Database database = store.database();
  std::vector<Slot> slots;
  bool spares_keys = false;
  for (std::uint32_t number = first_slot(database); number < end_slot(database); ++number) {
    const Slot slot{static_cast<std::uint16_t>(number)};
    if (store.slot_size(slot) == 0) continue;
    if (spared[unit_of(slot)]) {
      spares_keys = true;
    } else {
      slots.push_back(slot);
    }
  }
  // Tracking clients and the journal of a cache must also learn of a flush that finds no key.
  if (slots.empty() && (!has_new_units || store.level() < kLevelOfKeyLocks)) return;
  if (!spares_keys) {
    const std::string_view flushdb[] = {"flushdb"};
    run_instead(command_row(CommandId::kFlushdb), context, flushdb);
    return;
  }
  // A flush sends no keyspace notifications.
  KeyEventQueue* const queue = store.event_queue();
  store.set_event_queue(nullptr);
  for (const Slot slot : slots) {
    const std::vector<std::string_view> stored = store.keys_in_slot(slot, store.slot_size(slot));
    std::vector<std::string> keys(stored.begin(), stored.end());
    std::sort(keys.begin(), keys.end());  // Use the same order on every replica.
    for (const std::string& key : keys) {
      const std::string_view del[] = {"del", key};
      run_instead(command_row(CommandId::kDel), context, del);
    }
  }
  store.set_event_queue(queue);
}

void flush_again(const CommandRow& row, CommandContext& context, const SlotSet& flushed, bool has_new_units) {
  Store& store = context.store;
  const Database own = store.database();
  FlushWitness* const witness = store.flush_witness();
  if (witness != nullptr && has_new_units)
    witness->before_flush(flushed_databases(store, row.id == CommandId::kFlushall));
  store.set_flush_witness(nullptr);
  flush_except(context, flushed, has_new_units);
  if (row.id == CommandId::kFlushall) {
    store.tenants().databases_of_flushall(own).for_each([&](Database database) {
      if (database == own) return;
      store.select(database);
      flush_except(context, flushed, has_new_units);
    });
    store.select(own);
  }
  store.set_flush_witness(witness);
}

void flush_new_slots(const CommandRow& row, CommandContext& context, const Stamp& stamp,
                     const SlotSet& served, ReplyRecords& records) {
  const SlotSet flushed = done_slots(records, stamp).flushed;
  const SlotSet added = served & ~flushed;
  FlushWitness* const witness = context.store.flush_witness();
  const Stamp first = first_record_of(stamp);
  if (witness != nullptr) witness->part = {(first.session ^ first.sequence) | 1U, &flushed};
  std::string reply;
  if ((served & flushed).any()) {
    flush_again(row, context, flushed, added.any());
  } else {
    reply = run_instead(row, context, context.args);
  }
  if (witness != nullptr) witness->part = {};
  if (reply.starts_with('-')) return context.reply.raw(reply);
  context.reply.ok();
  if (added.none()) return;
  ByteBuffer record;
  WireWriter out(record);
  out.u8(kFlushRecord);
  write_slots(out, added);
  std::uint32_t first_unit = 0;
  while (!added[first_unit]) ++first_unit;
  keep_slots(records, stamp, first_unit, record);
}

}  // namespace

void flush_all_but(const CommandRow& row, CommandContext& context, const SlotSet& spared, std::uint64_t id) {
  FlushWitness* const witness = context.store.flush_witness();
  if (witness != nullptr) witness->part = {id, &spared};
  flush_again(row, context, spared, /*has_new_units=*/true);
  if (witness != nullptr) witness->part = {};
}

Stamp first_record_of(const Stamp& stamp) {
  constexpr std::uint64_t kLow = (std::uint64_t{1} << kCommandBits) - 1;
  const std::uint64_t command =
      stamp.sharing == StampSharing::kNumbered ? stamp.acknowledged_below : stamp.sequence;
  // The high bits of the command's number do not fit into the sequence number, so they select the session.
  const std::uint64_t high = command >> kCommandBits;
  const std::uint64_t acknowledged =
      stamp.acknowledged_below >> kCommandBits == high ? stamp.acknowledged_below & kLow : 0;
  return {stamp.session + (high + 1) * kSlotSessionOffset, ((command & kLow) << kUnitBits) + 1,
          acknowledged << kUnitBits, stamp.deadline + kSlotRecordGraceMs};
}

bool is_recorded_by_slot(const CommandRow& row, Database database) {
  return is_flush(row) || (row.routing == Routing::kSplit && row.is_write() && !database.is_whole());
}

ReplyRecords::Answer look_up_part(ReplyRecords& records, const Stamp& stamp, UnixMs now) {
  const ReplyRecords::Answer known = records.look_up(stamp, now);
  if (known.verdict != ReplyRecords::Verdict::kRepeated) return known;
  if (stamp.deadline < now) return {ReplyRecords::Verdict::kTooLate, {}};
  // If there are no records of slots, the command has failed, or was executed at a lower level of the log.
  // Its stored reply is then returned without executing the command again.
  return records.kept_from(first_record_of(stamp), kUnitCount).empty() ? known : ReplyRecords::Answer{};
}

void run_part(const CommandRow& row, CommandContext& context, const Stamp& stamp, const SlotSet& served,
              ReplyRecords& records) {
  if (!is_recorded_by_slot(row, context.store.database())) return run_handler(row, context);
  is_flush(row) ? flush_new_slots(row, context, stamp, served, records)
                : run_on_new_slots(row, context, stamp, records);
}

}  // namespace ringhold
